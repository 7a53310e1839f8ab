"""Names the tables in files, alike for methods, handovers and runs."""

from __future__ import annotations

import os
import re
from collections.abc import Container, Sequence
from itertools import count
from pathlib import Path
from typing import Final

from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.table.sources.patterns import is_pattern
from zkp_nb.util.addresses import base_name

_SUFFIXES: Final = re.compile(r"(?<=.)\.([A-Za-z]+|sas7bdat|sqlite3|db3)(\.(gz|bz2|xz|zst|zip))?$")
_WILDCARDS: Final = re.compile(r"[-_ .]*([*?]|\[[^]]*\])+")


def fixed_folder(path: Path) -> Path:
    """The innermost folder of a path that has no wildcard."""
    return next((folder for folder in path.parents if not is_pattern(folder)), path)


def is_file_of(reading: SourceReading | None, path: Path) -> bool:
    """Whether a path ends like the one that a method's script reads."""
    if reading is None or not (tail := Path(reading.file).parts):
        return False
    path = Path(os.path.abspath(path))
    return path.parts[-len(tail) :] == tail or (reading.is_pattern and path.match(reading.file))


def format_suffix(name: str) -> str:
    """Such as `.csv.gz`."""
    return match[0].lower() if (match := _SUFFIXES.search(name)) else ""


def source_name(path: Path) -> str:
    """The name of a file without the suffixes of its format, and that of a pattern also without its wildcards."""
    stem = _SUFFIXES.sub("", path.name)
    return (_WILDCARDS.sub("", stem).strip("-_ .") or "files") if is_pattern(path) else stem


def commit_name(path: str | os.PathLike[str]) -> str:
    """What `commit` calls a file: its name up to the first dot. It also names receipts, so it has no wildcards."""
    name = source_name(Path(path)) if is_pattern(path) else base_name(path)
    return name.split(".")[0] or name


def distinct_tail(path: Path, others: Sequence[Path]) -> Path:
    """The shortest end of a path that has its wildcards, and that no other path has."""
    shortest = len(path.parts) - len(fixed_folder(path).parts)
    tails = (path.parts[-length:] for length in count(shortest))
    return Path(
        *next(tail for tail in tails if all(it == path or it.parts[-len(tail) :] != tail for it in others))
    )


def source_names(tables: Sequence[tuple[Path, str]], taken: Container[str] = ()) -> list[str]:
    """Distinct names, given the file and any sheet of each table. Namesakes get their folder, sheet or number."""
    names: list[str] = []
    for path, sheet in tables:
        folders = distinct_tail(path, [file for file, _ in tables]).parts[:-1]
        has_siblings = any(file == path and other != sheet for file, other in tables)
        words = [source_name(path), *(_WILDCARDS.sub("", it) for it in folders[:1]), sheet * has_siblings]
        stem = " ".join(filter(None, words))
        numbered = (f"{stem} {number}" if number > 1 else stem for number in count(1))
        names.append(next(name for name in numbered if name not in names and name not in taken))
    return names
