#!/usr/bin/env python3
"""Prints the repository that page.py reads, for `git fast-import`."""

import sys

TAX = '"""Taxes."""\n\nRATES = {"de": 19, "fr": 20}\n\n\ndef tax(amount, country):\n    return amount * RATES[country] / 100\n'
ROUNDED = TAX.replace("amount * RATES[country] / 100", "round(amount * RATES[country] / 100, 2)")
LONG_SUBJECT = "Add " + "a very long subject, " * 20 + "w" * 200
DOT = b"GIF89a\1\0\1\0\200\0\0\0\0\0\377\377\377,\0\0\0\0\1\0\1\0\0\2\2D\1\0;"
LOGO = """<svg xmlns="http://www.w3.org/2000/svg" width="80" height="80" onload="window.ran=1">
<script>window.ran=1</script><circle cx="40" cy="40" r="30" fill="teal"/></svg>
"""
README = """# Billing

Writes invoices. See [the rates](docs/rates.md#france), [the sources](src) and [the formula](src/tax.py#L7).

![logo](docs/logo.svg)

- [x] Taxes
- [ ] Discounts

```python
assert tax(100, "de") == 19
```
"""
HOSTILE = """<script>window.ran=1</script>

<img src="dot.gif" onload="window.ran=1"> <img src="http://127.0.0.1:1/far.png" alt="far">
<a href="javascript:window.ran=1">first</a> [second](javascript:window.ran=1) <a href=" jAva&#9;script:window.ran=1">third</a>
<svg onload="window.ran=1"></svg><iframe srcdoc="x"></iframe><form><button>Send</button></form>
<p id="stale" class="popup" style="position:fixed" data-key="t">The end</p>
"""


def write(text: str) -> None:
    sys.stdout.buffer.write(text.encode(errors="surrogateescape"))


def data(content: str | bytes) -> str:
    raw = content.encode() if isinstance(content, str) else content
    return f"data {len(raw)}\n{raw.decode(errors='surrogateescape')}\n"


def file(path: str, content: str | bytes, mode: str = "100644") -> str:
    return f"M {mode} inline {path}\n{data(content)}"


def commit(branch: str, number: int, message: str, *changes: str) -> None:
    write(f"commit refs/heads/{branch}\nmark :{number}\ncommitter Ann <ann@example.org> {1700000000 + number * 86400} +0000\n")
    write(data(message) + "".join(changes) + "\n")


def main() -> None:
    documents = [
        file("README.md", README),
        file("docs/rates.md", "# Rates\n\n" + "Text.\n\n" * 60 + "## France\n\n" + "More.\n\n" * 60),
        file("docs/hostile.md", HOSTILE),
        file("docs/logo.svg", LOGO),
        file("docs/dot.gif", DOT),
        file("docs/<b>note.html", '<img src=x onerror="window.ran=1">\n'),
        file("docs/caf\udce9 #1?.txt", b"gr\xf6\xdfer\r\n"),
        file("latest", "docs/rates.md", "120000"),
        f"M 160000 {'1' * 40} vendor\n",
    ]
    commit("main", 1, "Compute taxes", file("src/vat.py", TAX), *documents)
    commit("main", 2, "Rename the module", "R src/vat.py src/tax.py\n")
    long_file = "".join(f"int v{line};{' // wide' * 50 * (line % 50 == 0)}\n" for line in range(1, 20001))
    commit(
        "main", 3, LONG_SUBJECT, file("src/long.c", long_file), *(file(f"many/f{i:03}", f"file {i}\n" + "\n" * 99 * (i == 250)) for i in range(300))
    )
    commit("main", 4, "Round taxes to cents\n\nInvoices showed <long> fractions.", file("src/tax.py", ROUNDED))
    commit("feature/search", 5, "Find invoices", "from :3\n", file("src/find.py", "pass\n"), file("docs/caf\udce9 #1?.txt", "größer\n"))


main()
