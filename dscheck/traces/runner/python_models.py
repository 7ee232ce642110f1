"""Loads the Python class that `--model FILE.py:CLASS` names. Only an option can name one, never a trace."""

import sys
from dataclasses import replace
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path

from dscheck.host.terminal import shell_command
from dscheck.spelling import hint
from dscheck.traces.checks import WrongQuestion
from dscheck.traces.options import VerifyOptions


def with_python_model(options: VerifyOptions) -> VerifyOptions:
    """Replace a model of the form `FILE.py:CLASS` by that class. This executes the file.

    Raises:
        WrongQuestion: the file cannot be executed, or has no such class.
    """
    model = options.model or ""
    path, _, name = (model, "", "") if model.endswith(".py") else model.rpartition(":")
    if not path.endswith(".py"):
        return options
    classes = _classes_in(path)
    if name not in classes:
        choices = f"pass --model {shell_command([path])}:CLASS; it defines {', '.join(classes) or 'no class'}"
        raise WrongQuestion(
            f"{path} has no class `{name}`" if name else f"--model {path} does not name a class",
            hint(name, classes, choices),
        )
    return replace(options, model=None, object=classes[name])


def _classes_in(path: str) -> dict[str, type]:
    spec = spec_from_file_location(f"dscheck_model_{Path(path).stem}", path)
    assert spec is not None  # The name ends with .py.
    module = sys.modules[spec.name] = module_from_spec(spec)
    sys.path.insert(0, folder := str(Path(path).parent))
    try:
        # Cached bytecode would hide an edit that keeps the file's size and is made within the same second.
        exec(compile(Path(path).read_bytes(), path, "exec", dont_inherit=True), vars(module))  # noqa: S102
    except (Exception, SystemExit) as error:
        message = f"the model {path} cannot be loaded: {type(error).__name__}: {error}"
        raise WrongQuestion(message, f"check that `{shell_command(['python', path])}` runs") from error
    finally:
        sys.path.remove(folder)
    return {name: value for name, value in vars(module).items() if isinstance(value, type)}
