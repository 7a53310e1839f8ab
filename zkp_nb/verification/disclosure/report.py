"""What a receipt makes public. It is read from the receipt alone, so that owner and reader get the same list."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from itertools import groupby
from typing import Any, Final, Literal

from zkp_nb.circuits.models.roles import model_kinds
from zkp_nb.circuits.naming import fence, safe_repr
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.circuits.wording import count_of, listed, names_of, quoted
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.records import AssertedEntry, DatasetRecord, ProofEntry, without_witness_tables
from zkp_nb.verification.disclosure.constants import NOUNS, constants_of
from zkp_nb.verification.disclosure.properties import Properties
from zkp_nb.verification.disclosure.small_groups import (
    aggregate_table_ids,
    is_parameter_table,
    small_group_warnings,
)
from zkp_nb.verification.published import PublishedTable

Basis = Literal["claim", "literal", "label", "aggregate", "setting", ""]
"""Why a constant may be public; empty where that is not known, as for the reader of a receipt."""

_BASES: Final[Mapping[Basis, str]] = {
    "claim": "from your claim",
    "literal": "written in your code",
    "label": "label that many people share",
    "aggregate": "computed from the data",
    "setting": "private value, published by your setting",
}


@dataclass(frozen=True)
class Notes:
    """What only the owner knows about a receipt; kept in the vault.

    Attributes:
        bases: why each constant may be public, by `constant_key`.
        withheld: what was kept out of the log and what was logged instead, one sentence each.
        unproven: which columns of a new claim have no proven origin. It is not stored.
        aggregates: the ids of the tables whose rows earlier steps show to be no individuals.
        review: the warnings of the privacy review on its published values. Like those, they are not stored.
    """

    bases: Mapping[str, Basis] = field(default_factory=dict)
    withheld: tuple[str, ...] = ()
    unproven: tuple[str, ...] = ()
    aggregates: tuple[str, ...] = ()
    review: tuple[str, ...] = ()


def constant_key(kind: str, columns: Iterable[str], value: object) -> str:
    """Identifies a constant within a receipt."""
    return repr((kind, *columns, value))


@dataclass(frozen=True)
class DisclosedTable:
    """The public record of a table.

    Attributes:
        columns: name and type of each.
        intermediate: it was made for the proof alone.
        partitions: the row count of each; empty if it is one table.
        model: "linear" or "trees" if the steps use it only as such a model, or train it; otherwise "".
        source: the version of a Delta or Iceberg table that it is asserted to be; otherwise "".
        padded: `rows` is only an upper bound.
    """

    name: str
    rows: int
    columns: tuple[tuple[str, str], ...]
    intermediate: bool
    partitions: tuple[int, ...] = ()
    model: str = ""
    source: str = ""
    padded: bool = False

    @property
    def holds_parameters(self) -> bool:
        """Whether it is a model, what a transformer learned, or the hidden constants of a step."""
        return bool(self.model) or is_parameter_table(self.name, self.rows, dict(self.columns))

    def __str__(self) -> str:
        columns = ", ".join(f"{quoted(name)} ({type_})" for name, type_ in self.columns)
        sizes = [f"{len([*same]):,} of {rows:,}" for rows, same in groupby(self.partitions)]
        cut = f" in partitions ({', '.join(sizes)})" if sizes else ""
        source = f", asserted to be {self.source}" if self.source else ""
        return f"{fence(self.name)}, {'at most ' * self.padded}{count_of(self.rows, 'row')}{cut}{source}: {columns}"


@dataclass(frozen=True)
class DisclosedConstant:
    """A constant in a statement of that kind, used with these columns.

    Attributes:
        used_as: "quantile", "shift", "window", "window frame", "limit" or "offset"; empty for any other constant.
    """

    value: Any
    kind: str
    columns: tuple[str, ...]
    basis: Basis = ""
    used_as: str = ""


@dataclass(frozen=True)
class DisclosedResult:
    """What a claim computed from the data: its sentence, and all its figures as the receipt holds them."""

    kind: str
    sentence: str
    values: Mapping[str, Any]


@dataclass(frozen=True, repr=False)
class Disclosure:
    """Everything that a receipt makes public, apart from times, commitments, proofs and its place in the log.

    Attributes:
        tables: names, row counts and schemas. Those of the witness tables of plans follow from the rest.
        steps: the kind of each statement.
        constants: the constants in the statements.
        results: the results of claims such as means and histograms.
        code: the logged code of an asserted step, normally with its literals masked.
        reasons: why a step is only asserted.
        withheld: what was kept private, and what was logged instead. Only the owner sees this.
        properties: what the prover's choices and tolerances reveal about the data. Computed on first use.
        published: the tables whose values the receipt holds. The log does not hold them.
        warnings: where it tells of fewer than ten source rows. Only the owner sees those on published values.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> disclosure = loans.zkp.prove(zkp.between("age", 0, 120), dry_run=True)
        >>> [constant.value for constant in disclosure.constants]
        [0, 120]
    """

    tables: tuple[DisclosedTable, ...]
    steps: tuple[str, ...] = ()
    constants: tuple[DisclosedConstant, ...] = ()
    results: tuple[DisclosedResult, ...] = ()
    code: tuple[str, ...] = ()
    reasons: tuple[str, ...] = ()
    withheld: tuple[str, ...] = ()
    properties: Sequence[str] = ()
    published: tuple[PublishedTable, ...] = ()
    warnings: tuple[str, ...] = ()

    @classmethod
    def of(
        cls, entries: Iterable[object], records: Mapping[str, DatasetRecord], notes: Notes = Notes()
    ) -> Disclosure:
        """What some entries disclose, together with the records of the tables that they name, by id."""
        entries, names = [*entries], names_of(records)
        proven = [entry for entry in entries if isinstance(entry, ProofEntry)]
        parts = [part for entry in proven for part in parse(entry.statement).parts]
        asserted = [each for each in entries if isinstance(each, AssertedEntry)]
        constants = {
            key: DisclosedConstant(
                use.value, part.kind, use.columns, notes.bases.get(key, ""), NOUNS.get(use.key, "")
            )
            for part in parts
            for use in constants_of(part)
            for key in [constant_key(part.kind, use.columns, use.value)]
        }
        models = model_kinds(parts, records)
        aggregates = aggregate_table_ids([*parts, *asserted], records, notes.aggregates)
        return cls(
            tables=tuple(
                _disclosed_table(names[table], record, models.get(table, ""))
                for table, record in without_witness_tables(entries, records).items()
            ),
            steps=(*(part.kind for part in parts), *("asserted" for _ in asserted)),
            constants=tuple(constants.values()),
            results=(
                *(_disclosed_result(part, records, names) for part in parts if part.result_fields),
                *(bound for part in parts for bound in _disclosed_magnitude_bounds(part, records, names)),
            ),
            code=tuple(each.code for each in asserted if each.code),
            reasons=tuple(each.reason for each in asserted if each.reason),
            withheld=notes.withheld,
            properties=Properties(proven, records),
            warnings=(*small_group_warnings(parts, records, aggregates), *notes.review),
        )

    def rows(self) -> list[tuple[str, str]]:
        """Label and text of each line, for display. Warnings are not among them."""
        return [
            *(("intermediate table" if each.intermediate else "table", str(each)) for each in self.tables),
            *([("steps", ", ".join(self.steps))] if self.steps else []),
            *(("constants", line) for line in self._constant_lines()),
            *(("result", each.sentence) for each in self.results),
            *(("published", f"all values of {fence(table.name)}\n{table}") for table in self.published),
            *(("property", line) for line in self.properties),
            *(("code", each) for each in self.code),
            *(("reason", each) for each in self.reasons),
            *(("withheld", each) for each in self.withheld),
        ]

    def to_json(self) -> dict[str, Any]:
        """The fields, as values that `json.dumps` takes."""
        return asdict(replace(self, properties=tuple(self.properties)))

    def __str__(self) -> str:
        rows = [*self.rows(), *(("warning", each) for each in self.warnings)]
        width = max((len(label) for label, _ in rows), default=0) + 2
        return "\n".join(label.ljust(width) + text.replace("\n", "\n" + " " * width) for label, text in rows)

    __repr__ = __str__

    def _constant_lines(self) -> Iterator[str]:
        grouped: dict[tuple[str, tuple[str, ...], Basis], list[str]] = {}
        for use in self.constants:
            value = f"{use.used_as} {use.value}" if use.used_as else safe_repr(use.value)
            grouped.setdefault((use.kind, use.columns, use.basis), []).append(value)
        for (kind, columns, basis), values in grouped.items():
            where = f"{kind} on {listed(map(quoted, columns))}" if columns else kind
            yield f"{where}: {', '.join(values)}" + (f" ({_BASES[basis]})" if basis else "")


def _disclosed_table(name: str, record: DatasetRecord, model: str) -> DisclosedTable:
    columns = tuple(
        (
            column.name,
            ColumnType.from_json(column.type).describe() + (", nullable" if column.nullable else ""),
        )
        for column in record.data_columns
    )
    return DisclosedTable(
        name,
        record.n_rows,
        columns,
        record.made_for_a_proof,
        tuple(each.n_rows for each in record.partitions),
        model,
        str(record.source or ""),
        record.is_padded,
    )


def _disclosed_magnitude_bounds(
    statement: Statement, records: Mapping[str, DatasetRecord], names: Mapping[str, str]
) -> Iterator[DisclosedResult]:
    """What the near columns of a filter tell about their cells."""
    for name in getattr(statement, "near", ()):
        from zkp_nb.circuits.gadgets.near import distance_bits  # loaded with the filter already

        (dataset,) = statement.inputs
        types = (ColumnType.from_json(each.type) for each in records[dataset].columns if each.name == name)
        for width in filter(None, map(distance_bits, types)):
            sentence = f"No cell of {quoted(name)} in {fence(names[dataset])} is beyond ±2^{width - 1}."
            yield DisclosedResult(statement.kind, sentence, {"near": name, "bits": width - 1})


def _disclosed_result(
    statement: Statement, records: Mapping[str, DatasetRecord], names: Mapping[str, str]
) -> DisclosedResult:
    sentence = statement.sentence_for(records, names)
    return DisclosedResult(statement.kind, sentence, statement.document()["results"])
