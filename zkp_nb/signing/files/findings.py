"""What the handover found wrong or doubtful in a custodian's data, and the refusal that lists all of it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.errors import MethodError, TableError
from zkp_nb.formats.handovers import FINDING_KINDS
from zkp_nb.util.commands import shell_word
from zkp_nb.util.text import printable

if TYPE_CHECKING:
    from zkp_nb.signing.files.raw import Positions, Texts

_ROWS_IN_MESSAGE: Final = 10
_MAX_VALUE_LENGTH: Final = 80


class BadRow(NamedTuple):
    """The cells of one row that a finding is about.

    Attributes:
        sheet: "" if the file is no workbook.
        row: its number from 1, as a spreadsheet program shows it.
        values: the text of each cell by its column; "" for an empty one.
        counts_header: False if `row` counts only the rows of data, as in a Parquet file.
    """

    file: str
    sheet: str
    row: int
    values: dict[str, str]
    counts_header: bool = True

    @property
    def table(self) -> str:
        """Its file and sheet in words."""
        return f"{self.file}, sheet {fence(self.sheet)}" if self.sheet else self.file

    @property
    def place(self) -> str:
        """Its row in words."""
        return f"row {self.row}" if self.counts_header else f"data row {self.row}"

    def __str__(self) -> str:
        cells = (
            f"{fence(column)} is {text[:_MAX_VALUE_LENGTH]!r}" if text else f"{fence(column)} is empty"
            for column, text in self.values.items()
        )
        return printable(f"{self.table}, {self.place}: {', '.join(cells)}".removesuffix(": "))


class Replacement(NamedTuple):
    """Other numbers for the rows at some positions of a column. NaN empties a cell."""

    rows: Positions
    numbers: Sequence[float]


@dataclass(frozen=True, eq=False)
class Finding:
    """One problem with the data. Only `rows` and the corrections give values of cells.

    Attributes:
        kind: a key of `FINDING_KINDS` if the custodian can accept it; "" if the data must be corrected.
        column: the column that an acceptance names, if any.
        rows: lists the rows at fault. There may be millions, so they are made on demand.
        count: the number of those rows.
        surplus_rows: the positions of the rows to delete, if that corrects it.
        respelled: the column with one spelling for each label, if that corrects it.
        replacements: what its cells hold once it is corrected, or several things that they might hold.
    """

    sentence: str
    advice: str = ""
    kind: str = ""
    column: str = ""
    rows: Callable[[], Iterable[BadRow]] = field(default=tuple, repr=False)
    count: int = 0
    surplus_rows: Positions | None = field(default=None, repr=False)
    respelled: Texts | None = field(default=None, repr=False)
    replacements: Sequence[Replacement] = field(default=(), repr=False)

    @property
    def is_correctable(self) -> bool:
        """Whether it is known what the table would be without it."""
        return self.surplus_rows is not None or self.respelled is not None or bool(self.replacements)

    @property
    def name(self) -> str:
        """The value of `--accept` for it."""
        return f"{self.kind}:{self.column}" if self.column else self.kind

    def is_accepted_by(self, names: Collection[str]) -> bool:
        """Whether some values of `--accept` cover it. A kind alone covers all columns."""
        return bool(self.kind) and (self.kind in names or self.name in names)

    def summary(self) -> str:
        """It on one line, with its first row numbers and no value."""
        places: dict[str, list[str]] = {}
        for row in islice(self.rows(), _ROWS_IN_MESSAGE):
            places.setdefault(row.table, []).append(row.place)
        parts = [f"{table}, {listed(rows)}" for table, rows in places.items()]
        if self.count > _ROWS_IN_MESSAGE:
            parts.append(f"and {self.count - _ROWS_IN_MESSAGE:,} more")
        where = f"See {'; '.join(parts)}." if parts else ""
        return " ".join(filter(None, [self.sentence, where, self.advice]))


def parse_accepted(names: str | Iterable[str]) -> frozenset[str]:
    """The values of `--accept`. Raises `MethodError` for an unknown kind."""
    given = frozenset([names] if isinstance(names, str) else names)
    for name in given:
        if not isinstance(name, str) or name.partition(":")[0] not in FINDING_KINDS:
            raise MethodError(
                f"There is no finding {name!r} to accept.", todo=f"The kinds are {listed(FINDING_KINDS)}."
            )
    return given


class DataRefused(MethodError, TableError):
    """The handover stopped at problems in the data.

    Its message names rows, but no values, since it may end up in a log or a saved notebook. `report` has the values.
    """

    def __init__(self, findings: Sequence[Finding], advice: str = "", notes: Sequence[str] = ()) -> None:
        self.findings = tuple(findings)
        self._advice = advice
        self._notes = notes
        steps = [advice]
        if names := [*dict.fromkeys(finding.name for finding in findings if finding.kind)]:
            steps.append(
                f"If the file is right as it is, pass accept={names!r}. Readers are told what you accept."
            )
        if any(finding.count for finding in findings):
            steps.append("To see the values, catch this error and print its report().")
        super().__init__(
            f"The data have {count_of(len(findings), 'problem')}, so nothing is signed.",
            why=" ".join(finding.summary() for finding in findings),
            todo=" ".join(filter(None, steps)),
        )

    def report(self, max_rows: int | None = None) -> str:
        """Every problem with its rows and their values, for the custodian's eyes only."""
        return "\n".join(map(printable, self._lines(max_rows)))

    def _lines(self, max_rows: int | None) -> Iterator[str]:
        yield self.what
        for number, finding in enumerate(self.findings, 1):
            yield ""
            yield f"{number}. {finding.sentence}"
            yield from (f"     {row}" for row in islice(finding.rows(), max_rows))
            if max_rows is not None and finding.count > max_rows:
                yield f"     … and {count_of(finding.count - max_rows, 'more row')}. Add --details to list all."
            if finding.advice:
                yield f"   {finding.advice}"
            if finding.kind:
                yield f"   If the file is right as it is, add: --accept {shell_word(finding.name)}"
        yield ""
        yield from (f"Note: {note}" for note in self._notes)
        if self._advice:
            yield self._advice
        if any(finding.kind for finding in self.findings):
            yield "Readers are told what you accept, without any value, row number or sheet name."
