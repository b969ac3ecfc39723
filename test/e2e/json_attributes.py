"""Writes each sample under each set of attributes into a working tree, and prints the JSON commit of the same files.

usage: json_attributes.py FOLDER ROUND      Round 0 has no attributes. Each round gives every file another sample.
"""

import base64
import json
import pathlib
import sys

ATTRIBUTES = [
    *("text", "-text", "!text", "text=auto", "text=input", "text=other", "binary", "crlf", "-crlf eol=lf", "crlf=input", "text -crlf"),
    *("eol=lf", "eol=crlf", "eol=other", "text=auto eol=crlf", "-text eol=lf", "ident", "ident=other", "source", "source -ident"),
    *("filter=lfs -text", "filter=lfs text ident", "-filter"),
    *("working-tree-encoding=latin-1 text", "working-tree-encoding=utf8", "-working-tree-encoding"),
]
SAMPLES = [
    *(b"", b"a\n", b"a\r\n", b"a\r\nb\n", b"a\r\r\nb\r", b"caf\xe9\r\n", b"a\r\n\0", b"a\r\n\x1a", b"\x1a\r\n", b"\t\b\f\x1b\r\n"),
    *(b"x" * 127 + b"\x7f\r\n", b"x" * 128 + b"\x01\r\n", b"$Id: a $Id: b $ $Id:$ $Id$\r\n", b"$Id: a\n$Id: b $ $Id: open"),
]
ENCODINGS = {"UTF-16": "utf-16", "utf16be": "utf-16-be", "UTF-16LE-BOM": "utf-16", "UTF-32": "utf-32", "SHIFT-JIS": "shift-jis"}


def files_of(turn: int) -> dict[str, bytes]:
    files = {f"d/{a}/{s}": SAMPLES[(s + turn) % len(SAMPLES)] for a in range(len(ATTRIBUTES)) for s in range(len(SAMPLES))}
    if turn > 0:
        files |= {f"e/{name}": f"\u65e5 {turn}\r\n".encode(codec) for name, codec in ENCODINGS.items()}
        files["e/.gitattributes"] = "".join(f"{name} working-tree-encoding={name}\r\n" for name in ENCODINGS).encode()
        files["d/.gitattributes"] = "".join(f"{a}/* {words}\n" for a, words in enumerate(ATTRIBUTES)).encode()
        files[".gitattributes"] = b"[attr]source text ident\n" + (b"* text=auto\n" if turn > 1 else b"")
    return files


def main() -> None:
    actions = []
    for name, content in files_of(int(sys.argv[2])).items():
        path = pathlib.Path(sys.argv[1], name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)
        actions.append({"path": name, "content_base64": base64.b64encode(content).decode()})
    print(json.dumps({"branch": "main", "message": "samples", "files": actions}))


main()
