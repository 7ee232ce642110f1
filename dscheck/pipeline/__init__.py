"""The checking pipeline, from source text to results.

`files` finds the specs, `spec_file` reads one and lowers its checks, and `check` runs each of them, as a task of the
`pool`. `show` and `tla` serve other commands.
"""

from dscheck.pipeline.files import (
    block_names,
    check_names,
    check_paths,
    check_text,
    evaluate_blocks_in,
    resume,
    resumed_options,
)

__all__ = ["block_names", "check_names", "check_paths", "check_text", "evaluate_blocks_in", "resume", "resumed_options"]
