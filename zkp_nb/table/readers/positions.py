"""The positions of the fields of fixed-width text."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from itertools import zip_longest
from typing import NamedTuple


class Span(NamedTuple):
    """A field: a slice of each line, and its name or the empty string."""

    start: int
    stop: int
    name: str = ""


def parse_spans(layout: str) -> list[Span]:
    """The fields of `5,3`, `1-5,6-8` or `id=1-5,pay=6-8`; none if it is not valid."""
    spans: list[Span] = []
    are_ranges = set()
    for field in layout.split(","):
        if not (match := re.fullmatch(r"(?:([^=]+)=)?\s*(?:(\d{1,6})-)?(\d{1,6})", field.strip())):
            return []
        name, first, last = match.groups("")
        start = int(first) - 1 if first else spans[-1].stop if spans else 0
        spans.append(Span(start, int(last) + (0 if first else start), name.strip()))
        are_ranges.add(bool(first))
    names = {span.name for span in spans}
    has_valid_names = names == {""} or len(names - {""}) == len(spans)
    # Among ranges, a bare number could be a position or a width.
    is_valid = has_valid_names and len(are_ranges) == 1 and all(0 <= span.start < span.stop for span in spans)
    return spans if is_valid else []


def format_spans(spans: Iterable[Span]) -> str:
    """The inverse of `parse_spans`, with ranges."""
    return ",".join(f"{span.name}{'=' * bool(span.name)}{span.start + 1}-{span.stop}" for span in spans)


def aligned_spans(lines: Sequence[str]) -> list[Span]:
    """The fields between the positions that are blank in every line."""
    mask = "".join(
        "x" if {*characters} != {" "} else " " for characters in zip_longest(*lines, fillvalue=" ")
    )
    return [Span(*match.span()) for match in re.finditer("x+", mask)]
