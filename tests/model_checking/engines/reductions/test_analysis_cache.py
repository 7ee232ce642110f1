"""What a restart reuses of the analyses before it."""

from dscheck.base.options import Limits
from dscheck.model_checking.engines.reductions.interface import AnalysisCache


def test_only_the_latest_large_result_is_reused():
    cache = AnalysisCache()
    first, again, other, rebuilt = (cache.get_latest(key, object, Limits()) for key in "aaba")
    assert again is first
    assert other is not first
    assert rebuilt not in {first, other}
