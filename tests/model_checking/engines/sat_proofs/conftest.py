"""The SAT solvers, for the tests that each of them must pass."""

import pytest

from dscheck.model_checking.engines.sat_proofs import sat

_PACKAGES = {sat.CryptoMiniSat: "pycryptosat", sat.Cadical: "pysat", sat.Z3: "z3"}


@pytest.fixture(
    params=[
        sat.Cadical,
        pytest.param(sat.CryptoMiniSat, marks=pytest.mark.second_tier),
        pytest.param(sat.Z3, marks=pytest.mark.second_tier),
    ]
)
def backend(request, monkeypatch):
    pytest.importorskip(_PACKAGES[request.param])
    monkeypatch.setattr(sat, "new_backend", request.param)
