"""Compiles the libraries that the server's processes preload."""

from pathlib import Path

from faults import MARK_OF_FILE, MARK_OF_FOLDER
from programs import run


def build_library(library: Path, read_errors: bool) -> dict[str, str]:
    """Returns the environment that preloads it."""
    sources = [Path(__file__).with_name(name) for name in ["surroundings.c", *(["read_error.c"] if read_errors else [])]]
    marks = (f"-DMARK_OF_FILE={MARK_OF_FILE}", f"-DMARK_OF_FOLDER={MARK_OF_FOLDER}")
    run("cc", "-shared", "-fPIC", "-U_FORTIFY_SOURCE", *marks, "-o", library, *sources)
    return {"LD_PRELOAD": str(library)}
