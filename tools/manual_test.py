#!/usr/bin/env python3
"""Tests that tools/references.py, tools/chart.py, tools/check_links.py and tools/manual_words.py notice each kind of mistake."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parent.parent
# check_links.py also reads this file, and must not find the pages that the tests make up.
DOCS, INSTALLED = "docs", "/usr/share/doc/quorate"
SHIPPED = "packaging/quorate.toml"
METRICS = "docs/reference/metrics.md"
EVENTS = "docs/reference/log_events.md"
LOGGING = """logger_.Info(is_up ? "u" "p" : "down", {{"node", F(a, ")")}, {"why", {{"inner", 1}}}});
void Report(int, std::string_view event = "default") { logger.Log(x ? Severity::kInfo : Severity::kError, event, {}); }
Report(Count("other"), "passed");
"""
OPENAPI = """tags: [{name: things}]
paths:
  /a/{id}:
    parameters: [{name: id, in: path, schema: {type: string}}]
    post:
      tags: [things]
      summary: Do it
      description: See [b](using/b.md)
      parameters: [{$ref: '#/components/parameters/c'}, {name: n, in: query, schema: {type: integer, minimum: 1, maximum: 1000}}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/A'}}}}
      responses: {'200': {description: OK}}
components:
  parameters: {c: {name: c, in: query, description: Shared, schema: {type: boolean, default: false}}}
  schemas:
    A: {allOf: [{required: [list], properties: {list: {items: {type: object, properties: {x: {enum: [y, z], nullable: true, description: a|b}}}}}}]}
"""
PROGRAM = """#!/bin/sh
[ "$1" = --help ] && exec printf 'Top.\\nUsage: q SUBCOMMAND\\n\\nSubcommands:\\n  run, go                     Run.\\n'
cat <<'END'
Run.
Usage: q run [OPTIONS] NAME

Positionals:
  NAME TEXT REQUIRED          Such as a*.

Options:
  -h,--help                   Print this help message and exit
  --mode TEXT:{a,b}=a ... Needs: --fills-column
                              On the next line.
  --fills-column UINT:NUMBERS After one space.
END
"""


class ManualTest(unittest.TestCase):
    def setUp(self) -> None:
        self.tree = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def complaint(self, tool: str, *arguments: str) -> str:
        done = subprocess.run([sys.executable, str(ROOT / "tools" / tool), *arguments], cwd=self.tree, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode != 0, bool(done.stderr))
        return done.stderr

    def write(self, name: str, text: str) -> None:
        (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
        (self.tree / name).write_text(text)

    def generate(self) -> None:
        for folder in ("packaging", "src/server/config", "docs/reference"):
            (self.tree / folder).mkdir(parents=True)
        for name in (SHIPPED, "src/server/config/config.cc", "src/server/config/config.h", "src/server/config/oidc_config.cc"):
            shutil.copyfile(ROOT / name, self.tree / name)
        (self.tree / "src/a.cc").write_text('kA = "quorate_a"; GetGauge(kA, "Two " "parts", labels); GetHistogram("quorate_b", "B.", {{"by", x}});')
        (self.tree / METRICS).write_text("Prose.\n| `quorate_a{peer}` | counter | Old. | A note. |\n")
        self.write("src/b/b.cc", LOGGING)
        self.write(EVENTS, "| `up`, `down` | | | Both. |\n| `passed`, `default` | warn | old | |\n")
        self.write("docs/openapi.yaml", OPENAPI)
        self.assertEqual(self.complaint("references.py"), "")

    def test_notes_survive_and_new_metrics_are_added(self) -> None:
        self.generate()
        expected = "Prose.\n| `quorate_a{peer}` | gauge | Two parts. | A note. |\n| `quorate_b{by}` | histogram | B. | |\n"
        self.assertEqual((self.tree / METRICS).read_text(), expected)
        self.assertEqual(self.complaint("references.py", "--check"), "")

    def test_events_get_their_severities_and_fields(self) -> None:
        self.generate()
        expected = "| `up`, `down` | info | node, why | Both. |\n| `passed`, `default` | info, error | | |\n"
        self.assertEqual((self.tree / EVENTS).read_text(), expected)

    def test_the_api_has_its_routes_parameters_and_members(self) -> None:
        self.generate()
        page = (self.tree / "docs/reference/http_api.md").read_text()
        for text in [
            "## Things\n\n### `POST /a/{id}`\n\nDo it.\n\nSee [b](../using/b.md).\n",
            "| `n` | integer | Range: 1 to 1,000. |\n\n[Common parameters](#common-parameters): `c`.\n\n**Body** [A](#a).\n",
            "| `c` | boolean | Shared. Default: `false`. |\n",
            "| `list` | list of object | Required. |\n| `list[].x` | `y`, `z` or null | a\\|b. |\n",
        ]:
            self.assertIn(text, page)

    def test_the_commands_follow_the_help_of_each_release_of_cli11(self) -> None:
        self.generate()
        self.write("q", PROGRAM)
        (self.tree / "q").chmod(0o755)
        self.assertEqual(self.complaint("references.py", "--program", "q"), "")
        page = (self.tree / "docs/reference/commands.md").read_text()
        for text in [
            "## `quorate run`\n\nRun. Alias: `go`.\n\nUsage: `quorate run [OPTIONS] NAME`\n",
            "| `NAME` | Such as a\\*. |\n| `--mode a\\|b ...` | On the next line. Default: `a`. Needs `--fills-column`. |\n",
            "| `--fills-column N` | After one space. |\n",
        ]:
            self.assertIn(text, page)
        self.write("q", PROGRAM.replace("=a ...", " [a]  ..."))
        self.assertEqual(self.complaint("references.py", "--check", "--program", "q"), "")
        self.write("q", PROGRAM.replace("one space", "a space"))
        self.assertIn("commands.md is out of date", self.complaint("references.py", "--check", "--program", "q"))

    def test_each_difference_fails_the_check(self) -> None:
        self.generate()
        for name, old, new, message in [
            ("src/server/config/config.cc", '{"tls.key",', '{"tls.new", &Config::data}, {"tls.key",', "lacks tls.new"),
            ("src/server/config/config.h", " views = ", " views = 2 * ", "the default of cache.views"),
            (SHIPPED, "#views", "#viewz", "cache.viewz is not a key"),
            (SHIPPED, "#views", "\n#views", "cache.views has no comment"),
            (SHIPPED, "#views", "# More.\n#views", "out of date"),
            ("src/a.cc", "parts", "halves", "out of date"),
            ("src/a.cc", "labels);", 'labels); Set("quorate_c", "C.", 1);', "out of date"),
            ("src/a.cc", "quorate_b", "quorate_c", "quorate_b is not a metric"),
            ("src/a.cc", '"B."', "help", "no call passes quorate_b"),
            ("src/b/b.cc", '"down"', '"gone"', "`down` is not an event"),
            ("src/b/b.cc", '"down"', '"gone"', "add this row"),
            ("src/b/b.cc", "Info(", "Warn(", "out of date"),
            ("src/b/b.cc", '"why"', '"reason"', "out of date"),
            ("src/b/b.cc", '"why"', "key", "do not have the form"),
            ("src/b/b.cc", ", event, ", ", Name(), ", "is not a literal"),
            ("docs/openapi.yaml", "Do it", "Undo it", "out of date"),
            ("docs/openapi.yaml", "[things]", "[other]", "needs one of the tags"),
        ]:
            before = (self.tree / name).read_text()
            (self.tree / name).write_text(before.replace(old, new))
            with self.subTest(new):
                self.assertIn(message, self.complaint("references.py", "--check"))
            (self.tree / name).write_text(before)

    def test_the_chart_follows_the_bold_ratios(self) -> None:
        (self.tree / "docs/images").mkdir(parents=True)
        page = self.tree / "docs/performance.md"
        rows = "## A & B\n**5x** in prose\n| `<fast>` | 1 ms, **0.1x** |\n| plain | 3x |\n| slow | **10x** |\n"
        page.write_text(rows)
        self.assertEqual(self.complaint("chart.py") + self.complaint("chart.py", "--check"), "")
        chart = ElementTree.parse(self.tree / "docs/images/performance.svg")
        self.assertEqual([text.text for text in chart.findall("{*}text")][-5:], ["A & B", "<fast>", "0.1x", "slow", "10x"])
        fast, slow = ((int(bar.get("x", "")), int(bar.get("width", ""))) for bar in chart.findall("{*}rect[@x]"))
        self.assertEqual(sum(fast), slow[0])
        self.assertAlmostEqual(fast[1], slow[1], delta=1)
        for changed, message in [(rows.replace("0.1x", "0.2x"), "out of date"), (rows.replace("0.1x", "0x"), "not between"), ("", "no bold ratio")]:
            page.write_text(changed)
            self.assertIn(message, self.complaint("chart.py", "--check"))

    def test_only_broken_links_are_reported(self) -> None:
        subprocess.run(["git", "init", "--quiet"], cwd=self.tree, check=True)
        good = "# The `[a]` key\n# B\n# B\n[x](#the-a-key) [x](a.md#b-1) [x](https://example.org) `[x](code)`\n```\n# C\n[x](block)\n```\n"
        (self.tree / "a.md").write_text(good + "[x](#c) [x](b.md)\n")
        self.assertEqual(self.complaint("check_links.py"), "a.md:9: no such file or heading: #c\na.md:9: no such file or heading: b.md\n")

    def test_a_page_or_heading_that_a_file_names_must_exist(self) -> None:
        subprocess.run(["git", "init", "--quiet"], cwd=self.tree, check=True)
        self.write(f"{DOCS}/using/a.md", "# Here\n")
        for name, text in [
            ("packaging/alerts.yml", f"runbook: {INSTALLED}/using/a.md#here"),
            ("packaging/helm/NOTES.txt", "See a.md#here."),
            ("src/a.cc", f'Error("see {DOCS}/using/"\n      "a.md#here");  // As in spec.md of another project.'),
            ("src/a.cc", 'Error("see using/a.md#here");'),
            ("src/README.md", f"`{DOCS}/using/a.md#here`"),
            ("test/a.sh", f"cat $top/{DOCS}/using/a.md#here {DOCS}/content.md content.md"),
        ]:
            for written, is_right in [(text.replace("#here", "#gone"), False), (text.replace("a.md", "b.md"), False), (text, True)]:
                self.write(name, written)
                with self.subTest(written):
                    self.assertRegex(self.complaint("check_links.py"), "^$" if is_right else f"^{name}:1: no such file or heading")

    def test_only_the_manual_counts_towards_its_limit(self) -> None:
        for name in ("reference/a.md", "internals/a.md", "formats/a.md", "decisions/a.md", "developing.md", "openapi.yaml"):
            self.write(f"{DOCS}/{name}", "not counted")
        self.write(f"{DOCS}/start/a.md", "word\n" * 54_999)
        self.write(f"{DOCS}/README.md", "last")
        self.assertEqual(self.complaint("manual_words.py"), "")
        self.write(f"{DOCS}/concepts/b.md", "more")
        self.assertIn("Remove 1:", self.complaint("manual_words.py"))

    def test_base_names_are_unique(self) -> None:
        subprocess.run(["git", "init", "--quiet"], cwd=self.tree, check=True)
        for name in ("README.md", "using/README.md", "start/a.md", "using/a.md"):
            self.write(f"{DOCS}/{name}", "")
        self.assertEqual(self.complaint("check_links.py"), f"{DOCS}/using/a.md: {DOCS}/start/a.md has the same base name\n")


if __name__ == "__main__":
    unittest.main()
