"""The VS Code extension, run in Node.js against a stub of the editor."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.second_tier

EXTENSION = Path(__file__).resolve().parents[2] / "editors" / "vscode" / "extension.js"

# A stub of the VS Code API. It clicks each code lens and closes each panel once the panel shows a result.
EDITOR = """
const [extension, program, fileName] = process.argv.slice(1), commands = {}, shown = {};
const Module = require("node:module"), load = Module._load;
let lenses;
const vscode = {
  ViewColumn: {}, Range: class {}, Uri: { parse: String }, env: { asExternalUri: async (uri) => uri },
  CodeLens: class { constructor(_, command) { Object.assign(this, command); } },
  LanguageClient: class { start() {} },
  workspace: { getConfiguration: () => ({ get: () => program }) },
  commands: { registerCommand: (name, work) => { commands[name] = work; } },
  languages: { registerCodeLensProvider: (_, provider) => { lenses = provider.provideCodeLenses; } },
  window: { createWebviewPanel(_, title) {
    let close;
    const webview = { set html(text) { if (!text.includes("Running dscheck")) { shown[title] = text; close(); } } };
    return { webview, onDidDispose: (work) => { close = work; } };
  } },
};
Module._load = (name, ...rest) => name.startsWith("vscode") ? vscode : load(name, ...rest);
require(extension).activate({ subscriptions: [] });
const text = require("node:fs").readFileSync(fileName, "utf8");
const document = { fileName, getText: () => text, positionAt() {} };
for (const each of lenses(document)) commands[each.command](...each.arguments);
process.once("beforeExit", () => console.log(JSON.stringify(shown)));
"""


@pytest.mark.skipif(shutil.which("node") is None, reason="there is no Node.js here")
def test_the_extension_checks_draws_and_explores(lock_spec):
    command = ["node", "-e", EDITOR, EXTENSION, Path(sys.executable).with_name("dscheck"), lock_spec]
    shown = json.loads(subprocess.run(command, capture_output=True, check=True, timeout=300).stdout)
    assert "inside) &#60;= 1" in shown["check safe"]
    assert "<svg" in shown["draw safe"]
    assert 'src="http://127.0.0.1:' in shown["explore safe"]
