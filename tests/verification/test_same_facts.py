"""Own fields, JSON, CSV, `--word`, `as` and a mapping file give the same run one verdict, which is the right one."""

from random import Random

import pytest

from tests.support.generators.same_facts import exit_codes, kinds

RIGHT = {"healthy": {0}, "faulty": {1}, "arguable": {0, 1, 3}}
QUICK = {"lock-reentrant", "lock-messages prove overlap", "vector-some messages", "ledger-forks", "store-stale"}


def cases():
    for subject, truth, kind in kinds():
        name = f"{subject}-{kind}"
        for files in ("one file", "several") if "no times" not in kind else ("one file",):
            is_one = files == "one file"
            marks = (
                ()
                if is_one and name in QUICK
                else pytest.mark.second_tier
                if is_one or truth == "faulty"
                else pytest.mark.slow
            )
            yield pytest.param(subject, truth, kind, not is_one, id=f"{name}-{files}", marks=marks)


@pytest.mark.second_tier
@pytest.mark.parametrize(("subject", "truth", "kind", "has_several_files"), list(cases()))
def test_every_route_gives_the_right_verdict(tmp_path, subject, truth, kind, has_several_files):
    codes = exit_codes(subject, kind, Random(kind), tmp_path, has_file_for_each_node=has_several_files)
    assert len(set(codes.values())) == 1, codes
    assert set(codes.values()) <= RIGHT[truth], codes
