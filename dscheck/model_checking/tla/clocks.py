"""The TLC view that identifies states which differ only by a common shift of all timestamps.

Timestamps can only be compared, so such states are bisimilar. Lamport timestamps share one origin, and so do the
vectors of each process set, component by component.
"""

from collections.abc import Iterator

from dscheck.model_checking.tla import domains, network
from dscheck.model_checking.tla import formulas as tla
from dscheck.model_checking.tla.context import Context, Variable
from dscheck.model_checking.tla.domains import Domain, Timestamp
from dscheck.model_checking.tla.features import Route


def _families(context: Context) -> list[Timestamp]:
    """Return the kinds of timestamps in the state, in the order of their origins in the tuple `Origin`."""
    return list(dict.fromkeys(clock.domain for clock in context.clocks.values() if isinstance(clock.domain, Timestamp)))


def _whole(variable: Variable) -> Domain:
    return domains.Map(domains.Finite(variable.ids), variable.domain) if variable.ids else variable.domain


def message_domain(context: Context, route: Route) -> domains.Record:
    """Return the type of the messages on a route."""
    fields: list[tuple[str, Domain]] = [
        ("from", domains.Finite(context.addresses(route.sender))),
        ("to", domains.Finite(context.addresses(route.receiver))),
        ("body", network.body_domain(context, route.kind)),
    ]
    fields += [(field, held.domain) for field, held in context.carried_clocks(route.sender, route.receiver).items()]
    if context.features.events:
        labels = sorted(
            rf"{{{tla.string(event.label)}}} \X {{{tla.string(event.process)}}} \X {context.members(event.process)}"
            for event in context.features.events
        )
        fields.append(("knows", domains.Set(domains.Finite(tla.union(labels)))))
    return domains.Record(tuple(fields))


def origin_moves(context: Context, domain: Domain) -> str:
    """Return the action that shifts the origin of some timestamp in the values of a type."""
    carried = set(domains.parts(domain))
    positions = [position for position, family in enumerate(_families(context), start=1) if family in carried]
    return tla.disjunction(*(f"Origin'[{position}] # Origin[{position}]" for position in positions))


def _stamps(context: Context, family: Timestamp, domain: Domain, value: str, depth: int = 0) -> str:
    """Return the set of the timestamps of one family inside a value."""
    if family not in domains.parts(domain):
        return "{}"
    name = context.document.local(f"part{depth}")

    def of_all(members: str, element: Domain) -> str:
        inner = _stamps(context, family, element, name, depth + 1)
        return members if element == family else "{}" if inner == "{}" else f"UNION {tla.image(name, members, inner)}"

    match domain:
        case domains.Optional(element):
            return of_all(rf"{{{value}}} \ {{None}}", element)
        case domains.Set(element):
            return of_all(value, element)
        case domains.List(element):
            return of_all(f"Range({value})", element)
        case domains.Map(key, entry):
            return tla.union([of_all(f"DOMAIN {value}", key), of_all(f"Range({value})", entry)])
        case domains.Record(fields):
            return tla.union(_stamps(context, family, part, f"{value}.{field}", depth) for field, part in fields)
        case domains.Tuple(items):
            numbered = enumerate(items, start=1)
            return tla.union(_stamps(context, family, item, f"{value}[{at}]", depth) for at, item in numbered)
        case _:
            return f"{{{value}}}"


def _shifted(context: Context, domain: Domain, value: str, depth: int = 0) -> str:
    """Return a value with its timestamps made relative to `origin`."""
    families = _families(context)
    if not any(part in families for part in domains.parts(domain)):
        return value
    name = context.document.local(f"part{depth}")

    def inner(part: Domain, text: str) -> str:
        return _shifted(context, part, text, depth + 1)

    match domain:
        case domains.Optional(element):
            return tla.conditional(f"{value} = None", tla.NONE, inner(element, value))
        case domains.Set(element):
            return tla.image(name, value, inner(element, name))
        case domains.Map(key, entry) if inner(key, name) != name:
            pair = tla.tuple_of([inner(key, name), inner(entry, f"{value}[{name}]")])
            return f"MapOf(SetToSeq({tla.image(name, f'DOMAIN {value}', pair)}))"
        case domains.List(entry) | domains.Map(_, entry):
            return tla.function(name, f"DOMAIN {value}", inner(entry, f"{value}[{name}]"))
        case domains.Record(fields):
            changed = {field: inner(part, f"{value}.{field}") for field, part in fields}
            updates = [f"!.{field} = {text}" for field, text in changed.items() if text != f"{value}.{field}"]
            return f"[{value} EXCEPT {', '.join(updates)}]"
        case domains.Tuple(items):
            return tla.tuple_of([inner(item, f"{value}[{at}]") for at, item in enumerate(items, start=1)])
        case _:
            assert isinstance(domain, Timestamp)
            origin = f"origin[{families.index(domain) + 1}]"
            return f"VectorMinus({value}, {origin})" if domain.ids else f"{value} - {origin}"


def _by_route(context: Context, values: dict[Route, str]) -> str:
    """Return the expression that has, for `msg`, the value given for its route."""
    *special, general = dict.fromkeys(values.values())
    for value in special:
        routes = [route for route in values if values[route] == value]
        general = tla.conditional(network.on_routes(context, routes), value, general)
    return general


def _origins(context: Context, messages: dict[Route, domains.Record]) -> Iterator[str]:
    for family in _families(context):
        sets = [_stamps(context, family, _whole(variable), variable.name) for variable in context.variables.values()]
        if messages:
            carried = _by_route(
                context, {route: _stamps(context, family, domain, "msg") for route, domain in messages.items()}
            )
            sets.append(f"UNION {tla.image('msg', 'InFlight', carried)}")
        yield f"VectorFloor({tla.union(sets)}, {family.ids})" if family.ids else f"Floor({tla.union(sets)})"


def define_view(context: Context) -> None:
    """Define `View`, and `LivenessView`, which also distinguishes a tick of a sole clock from stuttering."""
    define = context.document.define
    messages = {route: message_domain(context, route) for route in context.features.routes}
    define("Origin", tla.tuple_of(_origins(context, messages)), "The smallest timestamp of each kind in the state.")
    parts = {name: _shifted(context, _whole(variable), name) for name, variable in context.variables.items()}
    parts |= {observer.name: observer.name for observer in context.observers}
    if messages:
        define(
            "Relative(msg, origin)",
            _by_route(context, {route: _shifted(context, domain, "msg") for route, domain in messages.items()}),
        )
        parts["network"] = network.map_messages(context, "network", "Relative(msg, origin)")
    listed = tla.hanging("<<", ",\n".join(parts.values())) + ">>"
    remark = "Timestamps are only compared, so TLC may identify states that differ by a common shift."
    define("View", f"LET origin == Origin\n{tla.hanging('IN  ', listed)}", remark)

    parities = []
    for family in _families(context):
        role, *other_roles = [role for role, clock in context.clocks.items() if clock.domain == family]
        if not other_roles:
            clock = context.clocks[role]
            time = clock.name + "[0]" * (bool(clock.ids) + bool(family.ids))
            parities.append(f"IF Cardinality({context.members(role)}) = 1 THEN {time} % 2 ELSE 0")
    remark = "Fairness must distinguish a tick of a sole clock from stuttering."
    define("LivenessView", tla.tuple_of(["View", *parities]), remark)
