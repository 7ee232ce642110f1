"""Ways to disable parts of a parameterized check, so that a test depends on the others."""

from dscheck.engines.parameterized.inference import samples
from dscheck.engines.parameterized.inference.learning import NotProved
from dscheck.verdicts import parameterized


def disable_instance_search(monkeypatch, processes):
    """Stop every instance search at its initial states, so that only the proof can decide."""
    for name in ("BEFORE", "AFTER"):
        monkeypatch.setattr(parameterized, name, (processes, 1))
    monkeypatch.setattr(samples, "_ROUNDS", 16)


def no_search(_):
    raise NotProved("none is looked for")
