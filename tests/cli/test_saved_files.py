"""Every kind of input file, as other programs save it: the result is the same, or the message names the cause."""

import json
import unicodedata
from pathlib import Path

import pytest

from dscheck.base.toml_files import read_toml
from dscheck.cli.commands import run

WORDS = ("--word", "worker {node} grabs=acquire", "--word", "worker {node} frees=release")
HOLDS = [("Köln", True), ("Köln", False), ("Bonn", True), ("Bonn", False)]
RECORDS = [{"node": node, "lock": "L", "hold": hold, "ts": time} for time, (node, hold) in enumerate(HOLDS)]
# By name, the text of a healthy file, and the command that reads it.
FILES = {
    "spec.dsc": ("# Zähler\nprotocol P\n\nprocess A:\n    var n: 0..1 = 0\n\ninvariant small: A.n < 1\n", ("check",)),
    "rules.dsc": (
        '# Aufträge\nevent done = "finished job {id}"\nrule once: forall a, b in done: a.id == b.id implies a == b\n',
        ("verify", "jobs.log", "--rules"),
    ),
    "roles.map": ("# Führer\nnode = id\nterm = round\nrole = mode\n", ("verify", "roles.log", "--mapping")),
    "words.log": (
        "".join(f"10:00:0{r['ts']} worker {r['node']} {'grabs' if r['hold'] else 'frees'} it\n" for r in RECORDS),
        ("verify", *WORDS),
    ),
    "pairs.log": ("".join("node={node} lock=L hold={hold} ts={ts}\n".format(**r) for r in RECORDS), ("verify",)),
    "table.csv": ("node,lock,hold,ts\n" + "".join("{node},L,{hold},{ts}\n".format(**r) for r in RECORDS), ("verify",)),
    "lines.jsonl": ("".join(json.dumps(record, ensure_ascii=False) + "\n" for record in RECORDS), ("verify",)),
    "array.json": (json.dumps(RECORDS, ensure_ascii=False, indent=1) + "\n", ("verify",)),
}
LOGS = [name for name in FILES if not name.endswith((".dsc", ".map"))]


@pytest.fixture
def result_of(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    Path("jobs.log").write_text("finished job 1\nfinished job 2\n", "utf-8")
    roles = [{"id": "a", "mode": "leader", "round": 1}, {"id": "b", "mode": "leader", "round": 2}]
    Path("roles.log").write_text("".join(json.dumps(role) + "\n" for role in roles), "utf-8")

    def result(name, data):
        Path(name).write_bytes(data)
        code = run([*FILES[name][1], name])
        return code, " ".join("".join(capsys.readouterr()).split())

    return result


@pytest.mark.second_tier
@pytest.mark.parametrize("name", FILES)
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be"])
def test_a_byte_order_mark_names_the_encoding(result_of, name, encoding):
    assert result_of(name, ("\ufeff" + FILES[name][0]).replace("\n", "\r\n").encode(encoding))[0] == 0


@pytest.mark.second_tier
@pytest.mark.parametrize("name", FILES)
def test_a_code_page_is_read_except_in_json(result_of, name):
    code, output = result_of(name, FILES[name][0].encode("cp1252"))
    assert (code != 0 and "not UTF-8" in output) if "json" in name else code == 0


@pytest.mark.second_tier
@pytest.mark.parametrize("name", FILES)
@pytest.mark.parametrize("encoding", ["utf-32", "utf-16-le"])
def test_an_unread_encoding_is_named(result_of, name, encoding):
    code, output = result_of(name, FILES[name][0].encode(encoding))
    assert code == 2
    assert "UTF-32" in output


@pytest.mark.parametrize("name", LOGS)
def test_a_line_appended_in_utf_8_prevents_a_pass(result_of, name):
    text = FILES[name][0]
    assert result_of(name, text.encode("utf-16") + text.splitlines(keepends=True)[-2].encode())[0] in (2, 3)


@pytest.mark.second_tier
@pytest.mark.parametrize(
    ("name", "text", "cause"),
    [
        ("spec.dsc", "protocol Caf\\xe9\n", "not UTF-8"),
        ("rules.dsc", FILES["rules.dsc"][0].replace("rule ", "rule\xa0"), "no-break space"),
        ("rules.dsc", FILES["rules.dsc"][0].replace("rule ", "\x1b[1mrule "), "colour codes"),
        ("roles.map", "", "is empty"),
        ("array.json", "// exported\n" + FILES["array.json"][0], "comment"),
        ("words.log", FILES["words.log"][0].replace("ö", unicodedata.normalize("NFD", "ö"), 1), "accents"),
    ],
)
def test_an_invisible_cause_is_named(result_of, name, text, cause):
    assert cause in result_of(name, text.encode())[1]


def test_toml_is_decoded_like_any_other_file(tmp_path):
    path = tmp_path / "a.toml"
    for encoding in ("utf-8-sig", "utf-16", "cp1252"):
        path.write_bytes("# Führer\r\nruns = 1\r\n".encode(encoding))
        assert read_toml(path) == {"runs": 1}
    path.write_bytes('ready = "läuft"\n'.encode("cp1252"))
    with pytest.raises(ValueError, match="not UTF-8"):
        read_toml(path)
    path.write_bytes("fail_on = 'Prüfsumme'\n".encode("cp1252"))
    with pytest.raises(ValueError, match="not UTF-8"):
        read_toml(path)


@pytest.mark.parametrize("name", LOGS)
def test_a_line_appended_in_utf_16_prevents_a_pass(result_of, name):
    text = FILES[name][0]
    assert result_of(name, text.encode() + text.splitlines(keepends=True)[-2].encode("utf-16-le"))[0] in (2, 3)


@pytest.mark.parametrize(
    ("word", "logged", "of_rules", "of_log", "code"),
    [
        ("Prüfsumme", "Prüfsumme", "utf-8", "cp1252", 2),
        ("Prüfsumme", "Prüfsumme", "cp1252", "utf-8", 2),
        ("ошибка", "ошибка", "utf-8", "cp1251", 2),
        ("校验失败", "校验失败", "utf-16", "gbk", 2),
        ("błąd", "błąd", "utf-8", "cp852", 2),
        ("à", "b'\\xe0\\x85'", "utf-8", "utf-8", 0),
        ("Prüfsumme", "Prüfsumme", "cp1252", "cp1252", 1),
        ("Prüfsumme", "Größe", "utf-8", "cp1252", 0),  # Only a comment has the logged word.
    ],
)
def test_a_word_in_another_encoding_is_refused(tmp_path, monkeypatch, word, logged, of_rules, of_log, code):
    monkeypatch.chdir(tmp_path)
    rules = (
        f'event done = "done {{id}}"\noptional event bad = "{word} !"\nrule sound: len(bad) == 0 and len(done) > 0\n'
    )
    Path("rules.dsc").write_bytes(f"# Größe\n{rules}".encode(of_rules))
    Path("app.log").write_bytes(f"done 1\n{logged} !\ndone 2\n".encode(of_log))
    assert run(["verify", "app.log", "--rules", "rules.dsc"]) == code


@pytest.mark.parametrize(("line", "code"), [("ERROR\r\n".encode("utf-16-le"), 3), (b"fine\r\n", 0)])
def test_a_short_line_appended_in_utf_16_prevents_a_pass(result_of, line, code):
    assert result_of("words.log", FILES["words.log"][0].encode() + line)[0] == code


@pytest.mark.parametrize(("encoding", "code"), [("cp1252", 2), ("utf-8", 1)])
def test_a_number_sign_in_an_option_begins_no_comment(tmp_path, encoding, code):
    lines = "Knoten #1 übernimmt 1\n".encode() + "Knoten #2 übernimmt 1\n".encode(encoding)
    (path := tmp_path / "app.log").write_bytes(lines)
    assert run(["verify", str(path), "--word", "Knoten #{node} übernimmt {term}=leader"]) == code


@pytest.mark.parametrize(
    ("lock", "encoding", "code"), [("Büro", "cp1252", 3), ("Büro", "utf-8", 1), ("Tür", "cp1252", 0)]
)
def test_a_lock_in_two_encodings_prevents_a_pass(tmp_path, lock, encoding, code):
    hold = "10:00:0{0} {2} takes {3}\n10:00:0{1} {2} frees {3}\n".format
    (tmp_path / "a.log").write_text(hold(0, 4, "a", "Büro") + hold(5, 6, "a", "Lager"), "utf-8")
    (tmp_path / "b.log").write_text(hold(1, 2, "b", lock) + hold(7, 8, "b", "Lager"), encoding)
    words = ("--word", "{node} takes {lock}=acquire", "--word", "{node} frees {lock}=release")
    assert run(["verify", str(tmp_path), *words]) == code
