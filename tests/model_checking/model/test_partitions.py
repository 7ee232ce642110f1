"""Link failures that lose messages: `cut … drop`."""

import json
from itertools import islice

import pytest

import dscheck
from dscheck.base.diagnostics import SpecError
from dscheck.base.options import CheckOptions
from dscheck.base.source import SourceFile
from dscheck.language.formatting.formatter import format_spec
from dscheck.model_checking.engines.growth import growth_of
from dscheck.model_checking.pipeline.files import check_text
from tests.support.fixtures.manual import ROOT
from tests.support.fixtures.sweeps import further_seeds
from tests.support.generators.lease_logs import log_line
from tests.support.generators.protocols import EVERYTHING, random_spec
from tests.support.generators.protocols.partitions import with_dropping_cuts
from tests.support.oracles.agreement import agrees_with_oracle, system_of
from tests.support.oracles.unreduced_search import compared, random_protocol

CACHE = """protocol Invalidation

message Invalidate

process Origin:
    var changed: bool = false

    action change when not changed:
        changed = true
        send Invalidate to Cache

process Cache:
    var cached: bool = true

    on Invalidate:
        cached = false

progress coherent: (eventually always linked(Origin, Cache)) implies (Origin.changed ~> not Cache.cached)
final: true

network:
    heal up to 1
"""
DROPPING = CACHE + "    cut up to 1 drop\n"
KEPT = DROPPING.replace("message Invalidate", "message Invalidate kept")


def result_of(text, settings=None):
    [result] = check_text(text, CheckOptions(constants=settings or {})).checks
    return result


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("line", "settings", "drops"),
    [
        ("cut up to 1", {}, False),
        ("cut up to 1 wait", {}, False),
        ("cut up to 1 drop", {}, True),
        ("cut up to 1", {"network.on_cut": "drop"}, True),
        ("cut up to 1", {"network.cut": "1 drop"}, True),
        ("cut up to 1\ncheck c: network.cut = 1 drop expect holds", {}, True),
        ("cut up to 0 drop", {"network.cut": "1"}, True),
        ("cut up to 1 drop", {"network.on_cut": "wait"}, False),
    ],
)
def test_only_a_cut_that_drops_loses_the_invalidation(line, settings, drops):
    result = result_of(f"{CACHE}    {line}\n", settings)
    assert bool(result.counterexamples) == drops
    assert ("network.on_cut" in result.settings) == drops
    [assumption] = result.assumptions
    assert ("wait" if drops else "drop") in assumption


@pytest.mark.parametrize("text", [KEPT, KEPT.replace("on Invalidate", "on 1 Invalidate"), DROPPING + "    duplicate\n"])
def test_persistent_messages_are_refused_only_if_a_cut_can_drop(text):
    with pytest.raises(SpecError) as refusal:
        system_of(text)
    assert refusal.value.diagnostics[0].code == "DS0507"
    for setting in ("network.cut = 0", "faults.total = 0", "network.on_cut = wait"):
        system_of(f"{text}check allowed: {setting} expect holds\n")


@pytest.mark.parametrize(
    ("line", "remedy"),
    [
        ("partition up to 1", "cut up to 1 drop"),
        ("cut drop", "cut up to 1"),
        ("cut up to 1 drop of Cache", "of Node drop"),
        ("cut up to 1 block", "cut up to 1"),
        ("loss up to 1 drop", "loss up to 1"),
        ("loss up to 1 of Invalidate", "choose lost"),
        ("\nfaults:\n    clock forward up to 1", "clock physical offset"),
        ("\ncheck c: network.on_cut = lose expect holds", "`drop` or `wait`"),
    ],
)
def test_an_invalid_option_shows_what_to_write(line, remedy):
    with pytest.raises(SpecError) as refusal:
        system_of(f"{CACHE}    {line}\n")
    [error] = refusal.value.diagnostics
    assert remedy in error.message + error.help


def test_drop_is_a_contextual_word_that_the_formatter_keeps():
    text = CACHE + "    cut up to drop of Cache   drop\n\nconst drop = 1\n"
    assert "cut up to drop of Cache drop\n" in format_spec(SourceFile("spec.dsc", text))
    assert system_of(text).settings["network.on_cut"] == "drop"


@pytest.mark.second_tier
def test_heartbeats_that_queue_on_a_failed_link_suggest_drop():
    text = (ROOT / "specs/partition_failover.dsc").read_text("utf-8")
    assert "on_cut = drop" in growth_of(system_of(text.replace("1 drop", "1"))).remedy


@pytest.mark.second_tier
@pytest.mark.parametrize("on_cut", ["wait", "drop"])
@pytest.mark.parametrize("sent_at", [0, 1, 2])
def test_a_trace_may_deliver_across_a_cut_only_if_messages_wait(on_cut, sent_at, tmp_path):
    link = {"node": "network", "args": {"a": "Origin", "b": "Cache"}}
    message = {"message": "Invalidate", "msg": "m1"}
    events = [{**link, "action": "cut"}, {**link, "action": "heal"}]
    events.insert(sent_at, {"node": "Origin", "action": "change", "kind": "send", "peer": "Cache", **message})
    events.append({"node": "Cache", "kind": "recv", "peer": "Origin", **message})
    lines = ({"format": "dscheck-trace/1", "order": "total"}, *events)
    (tmp_path / "run.jsonl").write_text("".join(f"{json.dumps(line)}\n" for line in lines), "utf-8")
    (tmp_path / "spec.dsc").write_text(f"{CACHE}    cut up to 1 {on_cut}\n", "utf-8")
    report = dscheck.verify(tmp_path / "run.jsonl", spec=tmp_path / "spec.dsc")
    assert report.exit_code() == int(on_cut == "drop" and sent_at < 2), str(report)


RETRY = """protocol Retry
message Req, Ack
process Client:
    var done: bool = false
    var asked: bool = false
    timer retry = 1s
    action ask when not asked:
        asked = true
        send Req to Server
        start retry
    on timeout retry:
        send Req to Server
        start retry
    on Ack:
        done = true
        stop retry
process Server:
    on Req:
        send Ack to Client
network:
    order fifo
    delay 0..100ms
    cut up to 1 drop
    heal up to 1
final: Client.done
"""
EVENTS = """optional event s = "{node} sends {m} to {p}" as "kind=send message={m} peer={p}"
optional event r = "{node} got {m} from {p}" as "kind=recv message={m} peer={p}"
"""
ROUND = (
    "Client sends Req to Server",
    "Server got Req from Client",
    "Server sends Ack to Client",
    "Client got Ack from Server",
)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("spec", "lines_per_round", "is_accepted"),
    [
        (RETRY, (1, 1, 4), True),
        (RETRY + "progress answered: linked(Client, Server) ~> Client.done\n", (3, 4), True),
        (RETRY, (1, 3, 4), False),  # This needs a second cut.
        (RETRY, (1, 3), False),
        (
            RETRY + "progress soon: Client.asked ~> Client.done or not linked(Client, Server) within 1s\n",
            (1, 1, 4),
            False,
        ),
        (RETRY.replace("Client.done", "Client.done or not linked(Client, Server)"), (1, 1), False),
    ],
    ids=range(6),
)
def test_a_log_need_not_record_the_cuts_that_lose_its_messages(spec, lines_per_round, is_accepted, tmp_path):
    lines = (
        log_line(1000 * second + 10 * at, text)
        for second, count in enumerate(lines_per_round)
        for at, text in enumerate(ROUND[:count])
    )
    for name, text in {"run.log": "".join(lines), "spec.dsc": spec, "events.dsc": EVENTS}.items():
        (tmp_path / name).write_text(text, "utf-8")
    report = dscheck.verify(
        tmp_path / "run.log", spec=tmp_path / "spec.dsc", rules=tmp_path / "events.dsc", durations=True, finished=True
    )
    assert report.exit_code() == int(not is_accepted), str(report)


@pytest.mark.second_tier
def test_a_proof_for_every_size_finds_the_gap_that_a_cut_leaves_in_a_queue():
    text = """protocol Gap
const N = 2
message First, Second
process Sender:
    var sent: 0..2 = 0
    action first when sent == 0:
        sent = 1
        send First to Node
    action second when sent == 1:
        sent = 2
        send Second to Node
process Node[N]:
    var has_first: bool = false
    var has_second: bool = false
    on First:
        has_first = true
    on Second:
        has_second = true
network:
    order fifo
    cut up to 1 drop
    heal
invariant no_gap: forall p in Node: p.has_second implies p.has_first
check all: N = every expect holds
"""
    assert result_of(text).counterexamples


@pytest.mark.second_tier
@pytest.mark.parametrize("seeds", [range(2), *further_seeds(2, 50)])
def test_generated_protocols_agree_with_the_oracle(seeds):
    texts = with_dropping_cuts(lambda seed: random_spec(seed, EVERYTHING), 10 * seeds[0])
    for text in islice(texts, len(seeds)):
        agrees_with_oracle(text, 150, (("auto", "none"), ("auto", "all")))


@pytest.mark.slow
@pytest.mark.parametrize("reduce", ["dead", "order", "symmetry", "all"])
def test_reductions_keep_the_verdicts(reduce):
    for text in islice(with_dropping_cuts(random_protocol, 0), 20):
        compared(system_of(text), reduce, 20_000)


def test_no_repair_is_invented_for_a_recorded_cut(tmp_path):
    events = (
        {"format": "dscheck-trace/1", "order": "total"},
        {"node": "network", "action": "cut", "args": {"a": "Origin", "b": "Cache"}},
        {"node": "Origin", "action": "change", "kind": "send", "peer": "Cache", "message": "Invalidate"},
        {"node": "Cache", "kind": "recv", "peer": "Origin", "message": "Invalidate"},
    )
    (tmp_path / "run.jsonl").write_text("".join(f"{json.dumps(event)}\n" for event in events), "utf-8")
    (tmp_path / "spec.dsc").write_text(DROPPING, "utf-8")
    assert dscheck.verify(tmp_path / "run.jsonl", spec=tmp_path / "spec.dsc").exit_code() == 1
