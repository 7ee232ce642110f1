"""Generates small protocols that ignore some messages, with every feature that `dead` and `order` must respect."""

from random import Random

_STATE_TESTS = ["v == 0", "v > 0", "v == 2", "done", "not done", "left == 0"]
_MESSAGE_TESTS = ["t > v", "t > v", "t == v", "t >= v", "t < v", "not done", "not done", "v == 0", "q not in seen"]
_CHANGES = ["done = true", "done = true", "v = max(v, 1)", "v = 2", "pass", "unread = v"]
_REVERSALS = ["done = false", "v = 0", "seen = {}", "v += 1", "assert v < 2"]
_CRASH = "faults:\n    crash up to 1 of Q"
_RECOVERY = _CRASH + "\n    recover up to 1 of Q"
_FAULTS = [
    *[""] * 8,
    _CRASH,
    _CRASH + "\n    torn",
    _RECOVERY,
    _RECOVERY,
    _RECOVERY + "\n    torn",
    "    reset\n" + _RECOVERY,
    "    loss up to 1\n" + _RECOVERY + "\n    total up to 1",
    "    loss up to 1",
    "    duplicate up to 1",
    "    cut up to 1",
    "    cut up to 1\n    heal up to 1",
]


def stale_protocol(seed):
    """Each protocol has one property, since a violation often causes an exact search that would hide a bug."""
    random = Random(seed)
    pick = random.choice
    if random.random() < 0.3:
        first = "Q"
        processes = _process(random, "Q[2]", pick(["others", "others", "others", "Q"]), rounds=1)
    else:
        first = "P"
        processes = _process(random, "P[1]", "Q", rounds=2, kinds="K") + _process(random, "Q[1]", "P", rounds=0)
    return f"""protocol Stale
message M(t: 0..2), K(t: 0..2)
{processes}
network:
    order {pick(["fifo", "unordered"])}
{pick(_FAULTS)}
{_claim(random, first)}
{pick(["final: true"] * 5 + ["", "", "final: forall q in Q: q.done or q.v > 0"])}
"""


def _process(random, heading, others, rounds, kinds="MK"):
    pick = random.choice

    def change(*more):
        return pick(_REVERSALS if random.random() < 0.12 else [*_CHANGES, *more])

    def handler(kind, *more):
        test = pick(_MESSAGE_TESTS)
        first, second = (change("v = t", "v = max(v, t)", "seen += {q}", *more) for _ in range(2))
        forms = [
            *[f":\n        if {test}:\n            {first}\n            {second}"] * 4,
            f":\n        if {test}:\n            {first}\n        else:\n            pass",
            f":\n        if {test}:\n            if {pick(_STATE_TESTS)}:\n                {first}",
            f":\n        if not ({test}):\n            defer\n        {first}",
            f" when {test}:\n        {first}",
            *[f":\n        {first}"] * 2,
        ]
        return f"on {kind}(t) from q in {'P' if others == 'P' else 'Q'}{pick(forms)}"

    def fairness():
        return pick(["", "fair "])

    sends = f"send {'M' if rounds else 'K'}({pick(['v', 'left', '1', '2 - left'])}) to {others}"
    extras = [
        *[""] * 3,
        handler(kinds[0]),
        f"on start:\n        {pick([sends, sends, change()])}",
        f"{fairness()}action finish when not done and {pick(_STATE_TESTS)}:\n        done = true",
        f"{fairness()}action turn when {pick(_STATE_TESTS)}:\n        {change()}",
    ]
    has_timer = rounds and random.random() < 0.35
    steps = [handler("K", *["stop alarm"] * has_timer), pick(extras)]
    if "M" in kinds:
        steps.append(handler("M", "send K(t) to q", "send K(v) to q"))
    if rounds:
        steps.append(f"""{fairness()}action begin when left > 0:
        left -= 1
        {sends}
        if {pick(["left == 0", "left == 0", "v > 0"])}:
            send K({pick("v12")}) to {others}
        {"start alarm" if has_timer else pick(["pass", change()])}""")
    if has_timer:
        steps.append(f"timer alarm{pick(['', ' after silence'])}")
        steps.append(f"on timeout alarm{pick(['', f' when {pick(_STATE_TESTS)}'])}:\n        {change()}")
    return f"""process {heading}:
    {pick(["", "durable "])}var v: 0..2 = 0
    var done: bool = false
    var seen: set[{"P" if others == "P" else "Q"}] = {{}}
    var unread: 0..2 = 0
    durable var left: 0..2 = {rounds}
""" + "".join(f"    {step}\n" for step in steps)


def _claim(random, first):
    pick = random.choice

    def of(name):
        return pick(["{}.v == 0", "{}.v > 0", "{}.v == 2", "{}.done", "not {}.done", "{}.left == 0"]).format(name)

    some = f"(exists p in {first}, q in Q: {of('p')} and {of('q')} and {pick(['q.v > 0', 'q.done'])})"
    goal = pick([some, *["any(q.done or q.v > 0 or not up(q) for q in Q)"] * 3])
    idle = pick(["quiet", "silence"])
    number = random.randint(1, 5)
    tight = pick(["", "\ntight claim"])
    return pick(
        [
            f"invariant claim: not {some}",
            f"invariant claim: not {some}",
            f"invariant claim: {pick([f'{idle} implies not {some}'] * 2 + [f'{some} implies {idle}'])}",
            f"reachable claim: {pick(['', '', f'{idle} and ', f'not {idle} and '])}{some}",
            f"step claim: forall q in Q: q.v {pick(['>=', '>=', '>'])} old(q.v) or {of('q')}",
            f"bound claim: {pick(['sent', 'sent', 'delivered'])}(K) <= {number}{tight}",
            f"bound claim: {some} implies sent(K) {pick(['<=', '>='])} {pick([number, 'fired(begin)'])}{tight}",
            f"bound claim: {idle} and {goal} implies sent(K) {pick(['<=', '>='])} {pick('123')}{tight}",
            f"bound claim: sent(M) <= {pick(['sent', 'delivered'])}(K) + {pick('123')}",
            f"progress claim: {some} ~> {goal}",
            f"progress claim for r in {first}: r.left == 0 ~> {goal}",
            f"progress claim for r in {first}: r.left == 0 and {of('r')} ~> {goal}",
            f"{pick(['eventually', 'always eventually', 'eventually always'])} claim: {goal}",
        ]
    )
