"""Variables of Stata, SPSS and SAS to Arrow columns: missing codes, value labels and dates."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from operator import methodcaller
from typing import Any, Final

import numpy as np
import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.table.readers.columnar import with_declared_types
from zkp_nb.table.readers.epochs import time_scale, to_times
from zkp_nb.table.readers.options import Reading, name_list
from zkp_nb.table.readers.stored import Array, Value, to_text, without_markers
from zkp_nb.util.reason_kinds import skipped_content
from zkp_nb.util.reasons import edit_parts

_TYPES: Final[Mapping[str, pa.DataType]] = {
    "string": pa.large_string(),
    "float": pa.float32(),
    "double": pa.float64(),
}
_PLAIN_SAS_FORMAT: Final = re.compile(
    r"(?i)\$?(BEST[DX]?|CHAR|COMMAX?|DOLLARX?|EUROX?|NUMX|PERCENTN?|[DEFZ])?[\d.]*"
)


@dataclass(frozen=True, repr=False)
class Variable:
    """A column as its file stores it.

    Attributes:
        values: among numbers, a letter is a missing code such as `.a`.
        storage: ReadStat's name of its type.
        missing_ranges: the values that SPSS treats as missing, from `lo` to `hi`.
    """

    name: str
    values: Sequence[Value]
    storage: str
    display_format: str
    labels: Mapping[Any, str]
    missing_ranges: Sequence[Any]

    def is_letter_code(self, value: Value) -> bool:
        """Whether a value is one of the missing codes of Stata and SAS."""
        return self.storage != "string" and isinstance(value, str)

    def code_text(self, value: Value) -> str | None:
        """A value as its program prints it."""
        if self.storage == "float" and isinstance(value, float):
            value = float(str(np.float32(value)))
        return f".{to_text(value)}" if self.is_letter_code(value) else to_text(value)


def convert_variables(reading: Reading, program: str, variables: Iterable[Variable]) -> pa.Table:
    """Their table. Each kind of conversion gets one note, which lists its columns.

    Raises:
        TableError: labels are ambiguous, or a date is out of range.
    """
    converter = _Converter(reading, program)
    table = pa.table({variable.name: converter.convert(variable) for variable in variables})
    for sentences, columns in ((reading.omitted, converter.omitted), (reading.notes, converter.notes)):
        for sentence, names in columns.items():
            sentences.append(edit_parts(sentence, methodcaller("replace", "{}", name_list(names), 1)))
    return with_declared_types(reading, table)


class _Converter:
    def __init__(self, reading: Reading, program: str) -> None:
        self.file, self.expected, self.program = reading.file, reading.expected, program
        self.omitted: dict[str, list[str]] = defaultdict(list)
        self.notes: dict[str, list[str]] = defaultdict(list)

    def convert(self, variable: Variable) -> Array:
        file, name = self.file, variable.name
        values = self._apply_missing_codes(variable)
        distinct = {*values} - {None}
        texts: dict[Value, str | None] = {}
        if self._uses_labels(variable, distinct):
            texts = {value: variable.labels.get(value) or variable.code_text(value) for value in distinct}
            self.notes[
                "Value labels were read in place of the codes of {}. "
                f"For the codes, add {file.option('labels', 'codes')}."
            ].append(name)
            if len({*texts.values()}) < len(texts):
                self.omitted[
                    skipped_content("the difference between codes with the same label in {}.")
                ].append(name)
        elif not distinct.isdisjoint(variable.labels):
            self.omitted[skipped_content("the value labels of {}, whose codes were read.")].append(name)
        if not texts and any(map(variable.is_letter_code, distinct)):
            texts = {value: variable.code_text(value) for value in distinct}
            self.notes["Read as text, to keep missing codes that are letters: {}."].append(name)
        if texts:
            return pa.array(map(texts.get, values), pa.large_string())
        if "" in distinct:
            self.notes[
                f"Empty strings were kept in {{}}. To read them as null, add {file.option('null_values', '')}."
            ].append(name)
        times = self._convert_times(variable, values)
        return pa.array(values, _TYPES.get(variable.storage, pa.int64())) if times is None else times

    def _apply_missing_codes(self, variable: Variable) -> Sequence[Value]:
        file = self.file
        values = without_markers(variable.values, file.null_values, variable.storage == "float")
        codes = {
            value
            for value in {*values} - {None}
            if variable.is_letter_code(value)
            or any(bounds["lo"] <= value <= bounds["hi"] for bounds in variable.missing_ranges)
        }
        if not codes:
            return values
        if file.missing_codes == "keep":
            self.omitted[
                skipped_content("that some values of {} are missing codes. They were read as data.")
            ].append(variable.name)
            return values
        self.omitted[
            f"Missing codes were read as null in {{}}. To keep them, add {file.option('missing_codes', 'keep')}."
        ].append(variable.name)
        return [None if value in codes else value for value in values]

    def _uses_labels(self, variable: Variable, distinct: set[Value]) -> bool:
        file, name = self.file, variable.name
        labels = {variable.labels[value] for value in distinct if variable.labels.get(value)}
        if not labels:
            return False
        # The codes of a string variable are text, too, so its type settles nothing.
        is_numeric = variable.storage != "string"
        if is_numeric and name in file.types:
            return file.types[name] == "text"
        if file.labels:
            return file.labels == "text"
        if is_numeric and self.expected.n_rows is not None and (kind := self.expected.kind(name)):
            return kind == "text"
        if len(labels) < len(distinct - {""}):
            raise TableError(
                f"The value labels of column {name!r} of {file.name!r} are ambiguous.",
                why="Some of its values have no label, or share one.",
                todo=f"Add {file.option('labels', 'codes')} or {file.option('labels', 'text')}."
                + is_numeric * f" For the codes of this column only, add {file.type_option(name, 'float')}.",
            )
        return True

    def _convert_times(self, variable: Variable, values: Sequence[Value]) -> Array | None:
        """None if they are no times, or the user asks for the stored numbers."""
        file, name, display_format = self.file, variable.name, variable.display_format
        if file.types.get(name) in ("int", "decimal", "float"):
            return None
        if variable.storage == "string" or not (scale := time_scale(self.program, display_format)):
            if re.match("%-?t[Cb]", display_format):
                self.notes["Times with leap seconds or a business calendar stay numbers: {}."].append(name)
            elif (
                self.program == "SAS"
                and not variable.labels
                and not _PLAIN_SAS_FORMAT.fullmatch(display_format)
            ):
                self.notes[
                    "The SAS formats of {} were not applied. If they are value labels, put their catalog beside "
                    f"the file as formats.sas7bcat, and add {file.option('labels', 'text')}."
                ].append(name)
            return None
        if (times := to_times(np.array(values, np.float64), scale)) is None:
            raise TableError(
                f"Column {name!r} of {file.name!r} has a time format, but a value that is no valid time.",
                todo=f"Add {file.type_option(name, 'float')} to read the stored numbers, or "
                f"{file.option('null_values', 'NUMBER')} if one of them marks missing values.",
            )
        if scale.kind == "period":
            self.notes["Periods, such as months, were read as their first day in {}."].append(name)
        return times
