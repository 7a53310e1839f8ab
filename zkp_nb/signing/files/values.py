"""Findings on the numbers and labels in the columns that a method reads."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Final, cast

import numpy as np
import numpy.typing as npt
import pyarrow as pa
import pyarrow.compute as pc

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import TableError
from zkp_nb.formats.methods.heading_rules import match_key
from zkp_nb.signing.files.findings import Finding
from zkp_nb.signing.files.located import FrameTexts, LocatedFile, LocatedTable
from zkp_nb.signing.files.raw import RawTable, Texts, as_mask, matches
from zkp_nb.table.files import read_file
from zkp_nb.table.readers.fields import NULL_WORDS, typed_columns
from zkp_nb.table.readers.numbers import all_match
from zkp_nb.table.readers.options import WORDS, DataFile, Reading

_GROUPED: Final = r"^\s*[-+]?[1-9]\d{0,2}\.\d{3}\s*$"
_NUMBER: Final = r"^[-+]?(?:(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|(?i:inf))$"
_TRANSPORT_ZERO: Final = 2.0**-260
"""What pandas makes of a 0 in a SAS transport file."""

_SECOND_PARSER: Final = ("pandas.read_sas", "pandas.read_stata", "pandas.read_json", "polars.read_ndjson")
_MAX_ROWS_READ_TWICE: Final = 100_000
_SAMPLE: Final = 1_000


@dataclass
class LabelUse:
    """What a method does with a column of text.

    Attributes:
        constants: the strings that it compares the column with.
        trims, ignores_case: it evens out these differences itself.
    """

    constants: set[str] = field(default_factory=set)
    trims: bool = False
    ignores_case: bool = False


def parse_numbers(texts: Texts, decimal: str = "", thousands: str = "") -> npt.NDArray[np.float64]:
    """The number in each cell, or NaN."""
    plain = pc.utf8_trim_whitespace(texts)
    if thousands:
        plain = pc.replace_substring(plain, thousands, "")
    if decimal not in ("", "."):
        plain = pc.replace_substring(pc.replace_substring(plain, ".", "?"), decimal, ".")
    is_number = matches(plain, _NUMBER)
    numbers = np.full(len(plain), np.nan)
    numbers[is_number] = pc.utf8_ltrim(plain.filter(is_number), "+").cast(pa.float64()).to_numpy()
    return numbers


def number_findings(part: LocatedFile) -> Iterator[Finding]:
    """Yields the columns in which a library may have read other numbers than the file means."""
    if not part.options.is_library:
        return
    for name in part.columns_of("number"):
        if part.raw and part.grid_rows is not None and name in part.positions:
            yield from _separator_findings(part, part.raw, name)
    if part.frame and part.options.reader in _SECOND_PARSER:
        yield from _changed_numbers(part, part.frame)


def _separator_findings(part: LocatedFile, raw: RawTable, name: str) -> list[Finding]:
    texts = part.written(name)
    is_text = raw.text_cells[part.positions[name]][part.grid_rows] if raw.sheet else np.True_
    if mark := part.options.text("thousands"):
        grouped = (
            rf"^\s*[-+]?[1-9]\d{{0,2}}(?:[{re.escape(mark)}]\d{{2,3}})*[{re.escape(mark)}]\d{{3}}(?:\D|$)"
        )
        return part.finding(
            "thousands",
            f"The method takes a {WORDS.get(mark, mark)} in {fence(name)} for a separator of thousands, "
            f"so it would read 12{mark}50 as 1250.",
            "Write the numbers as in the dummy data of the method.",
            is_text & matches(texts, rf"\d[{re.escape(mark)}]\d") & ~matches(texts, grouped),
            name,
        )
    if part.options.decimal or not (raw.sheet or _has_doubtful_points(part, raw, name)):
        return []
    return part.finding(
        "thousands",
        f"The points in {fence(name)} may separate thousands, but the method would read 1.500 as one and a half.",
        "Save the numbers without separators of thousands.",
        is_text & matches(texts, _GROUPED),
        name,
    )


def _has_doubtful_points(part: LocatedFile, raw: RawTable, name: str) -> bool:
    """Whether `zkp commit` would refuse a column as ambiguous, or take its points for separators of thousands."""
    texts = part.written(name)
    if matches(texts[:_SAMPLE], r"\.(?:\d{1,2}|\d{4,})$").any():
        return False
    with_point = texts.filter(pc.match_substring(texts, "."))
    if not len(with_point) or not all_match(with_point, _GROUPED):
        return False
    distinct = pc.unique(texts)
    numbers = distinct.filter(~np.isnan(parse_numbers(distinct)))
    own = replace(part.fields[part.positions[name]], text=numbers)
    # Other columns can show the decimal separator of the file, but they must not be refused themselves.
    samples = [replace(column, text=column.text[:_SAMPLE]) for column in part.fields if column.name != name]
    others = [
        replace(
            column, text=column.text.filter(matches(column.text, r"^[-\d.,]{1,12}[.,](?:\d\d?|\d{4,9})$"))
        )
        for column in samples
    ]
    try:
        typed = typed_columns(Reading(DataFile(part.file.path)), [own, *others], raw.grid.delimiter)[0]
    except TableError:
        return True
    return pa.types.is_integer(typed.type)


def _changed_numbers(part: LocatedFile, frame: FrameTexts) -> Iterator[Finding]:
    """Our readers of these formats work cell by cell, so a large file is only searched for the known fault."""
    own = None
    if frame.n_rows <= _MAX_ROWS_READ_TWICE:
        with suppress(TableError):
            own = FrameTexts(read_file(DataFile(part.file.path, labels="codes")))
    elif part.options.reader != "pandas.read_sas":
        return
    for name in part.columns_of("number"):
        numbers = parse_numbers(frame[name])
        is_changed = numbers == _TRANSPORT_ZERO
        example = " It reads 0 as a tiny positive number." if is_changed.any() else ""
        if own and own.n_rows == frame.n_rows and name in own.names:
            stored = parse_numbers(own[name])
            is_changed |= ~np.isclose(numbers, stored, rtol=1e-6, atol=1e-12) & ~np.isnan(numbers + stored)
        yield from part.finding(
            "different-values",
            f"{part.options.reader} reads other numbers in {fence(name)} than the file holds.{example}",
            "Export the table as CSV or Parquet, and hand that over.",
            is_changed,
            name,
        )


def infinity_findings(part: LocatedFile) -> Iterator[Finding]:
    """Yields the infinite numbers, which most arithmetic cannot be proven for."""
    for name in part.columns_of("number"):
        if part.frame:
            is_infinite = np.isinf(parse_numbers(part.frame[name]))
            yield from part.finding("", f"{fence(name)} has infinite numbers.", "", is_infinite, name)


def null_word_notes(part: LocatedFile) -> Iterator[str]:
    """Yields a note for each column of labels in which a word such as None was taken for a missing value."""
    if not (part.frame and part.grid_rows is not None and part.options.is_library):
        return
    for name in part.columns_of("string"):
        lost = part.written(name).filter(pc.equal(part.frame[name], pa.scalar("")))
        if NULL_WORDS.intersection(pc.unique(lost).to_pylist()) - {""}:
            yield f"In {fence(name)}, words such as NA or None are read as missing values."


def label_findings(table: LocatedTable, name: str, use: LabelUse) -> Iterator[Finding]:
    """Yields a finding if labels differ only in spaces or case, from each other or from one that the method names."""
    coded = table.frame[name].dictionary_encode()
    codes = coded.indices.to_numpy()
    labels = cast(Texts, coded.dictionary)
    usual = _usual_spellings(labels, np.bincount(codes, minlength=len(labels)), use)
    rows = np.flatnonzero(as_mask(pc.not_equal(labels, usual))[codes])
    if len(rows):
        yield Finding(
            f"{fence(name)} has labels that differ only in spaces, case or Unicode form from another label, "
            "in the file or in the method. They would count as different.",
            "Spell each label in one way.",
            "similar-labels",
            name,
            partial(table.bad_rows, rows, [name]),
            len(rows),
            respelled=usual.take(codes),
        )


def _usual_spellings(labels: Texts, counts: npt.NDArray[np.intp], use: LabelUse) -> Texts:
    """The labels, with each odd one in its usual spelling: the method's, or else the most frequent one."""
    constants = pa.array(sorted(use.constants), pa.large_string())
    written = pa.concat_arrays([labels, constants])
    spellings = written
    if use.trims:
        spellings = pc.utf8_trim_whitespace(spellings)
    if use.ignores_case:
        spellings = pc.utf8_lower(spellings)
    folded = pc.utf8_trim_whitespace(spellings)
    # Among many identifiers or free texts, some differ in case by chance.
    if len(labels) <= _SAMPLE or 10 * len(labels) <= counts.sum():
        folded = pa.array([match_key(text or "") for text in folded.to_pylist()], pa.large_string())
    if folded.equals(spellings):
        return labels
    groups = folded.dictionary_encode().indices.to_numpy()
    weights = np.concatenate([counts, np.full(len(constants), counts.sum() + 1)])
    order = np.lexsort((pc.binary_length(spellings).to_numpy(), -weights, groups))
    sorted_groups = groups[order]
    group_starts = np.searchsorted(sorted_groups, groups)
    usual = order[group_starts]
    is_odd = as_mask(pc.not_equal(spellings, spellings.take(usual)))
    is_named = as_mask(pc.is_in(spellings, spellings[len(labels) :]))
    chosen = np.where(is_odd & ~is_named, usual, np.arange(len(usual)))
    return written.take(chosen[: len(labels)])
