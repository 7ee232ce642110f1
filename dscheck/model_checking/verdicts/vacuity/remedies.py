"""The line that settles a doubt by saying that a check is not about a property."""

from dscheck.model_checking.model.system import System


def leaving_out(system: System, name: str) -> str:
    """Say how to check only the other properties."""
    declared = (prop.name for prop in system.properties if prop.kind not in {"final", "tight", "assumption"})
    others = ", ".join(other for other in dict.fromkeys(declared) if other != name and other.isidentifier())
    if not others:
        return f"if {name} is not meant to be tested, delete it, or set `only = {{}}` in the check"
    return f"if this check is not meant to test {name}, set `only = {{{others}}}` in it"
