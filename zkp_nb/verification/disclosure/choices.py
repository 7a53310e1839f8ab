"""Merges what the choices of one circuit reveal into a few clauses: one for each column."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from decimal import Context
from fractions import Fraction
from typing import NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.partitions.parts import Part
from zkp_nb.circuits.plans.circuit import DEFAULT_WIDTH, SMALL, Circuit
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.leaks import Leak
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.errors import ZkpError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.records import DatasetRecord


class _Range(NamedTuple):
    low: Fraction | None
    high: Fraction | None

    def __str__(self) -> str:
        low, high = _format_number(self.low, "ROUND_FLOOR"), _format_number(self.high, "ROUND_CEILING")
        if low and high:
            return low if low == high else f"between {low} and {high}"
        return f"at least {low}" if low else f"at most {high}"


def _format_number(number: Fraction | None, rounding: str) -> str:
    """A whole number below a million in full, and any other rounded to two digits."""
    if number is None:
        return ""
    if number.denominator == 1 and number < 10**6:
        return f"{number.numerator:,}"
    short = Context(prec=2, rounding=rounding).divide(number.numerator, number.denominator).normalize()
    return f"{short:,f}" if -4 < short.adjusted() < 12 else f"{short:e}".replace("e+", "e")


def describe_circuit_leaks(
    statement: Statement, records: Mapping[str, DatasetRecord], names: Mapping[str, str]
) -> list[str]:
    """What `choices` and `narrow` reveal, of a plan or of one part of a partitioned statement."""
    assert isinstance(statement, PlanStatement | Part)
    tables = (*statement.inputs, *statement.outputs, *statement.witnesses)
    withholds = isinstance(statement, PlanStatement) and statement.withholds_choices
    if not (statement.choices or withholds) and all(
        records[table].n_rows <= SMALL for table in tables if table in records
    ):
        return []
    try:
        if isinstance(statement, PlanStatement):
            circuit = statement.cached_circuit(Builder(records))
        else:
            circuit = statement.empty_circuit()
            statement.lower(circuit, Builder(records))
    except ZkpError:
        return [f"the choices {[*statement.choices]} cannot be explained, as they do not fit the plan"]
    if withholds:
        return residual_leaks(circuit, records, names)
    clauses = [*_describe_choice_leaks(circuit, records, names)]
    if statement.version > 1:
        return clauses
    from zkp_nb.legacy.plans.version_1 import narrow_clauses, narrowable

    # A part makes all spaces narrow, or none.
    narrow = statement.narrow or ()
    return [*clauses, *narrow_clauses(circuit, narrow if isinstance(narrow, tuple) else narrowable(circuit))]


def describe_shared_leaks(
    conjunction: Statement, records: Mapping[str, DatasetRecord], names: Mapping[str, str]
) -> list[str]:
    """What the choices of a circuit that several plans share reveal."""
    from zkp_nb.circuits.plans.shared.statement import shared_circuit  # Other receipts need none of it.

    try:
        circuit = shared_circuit(conjunction, Builder(records))
    except ZkpError:
        return ["the choices cannot be explained, as they do not fit the plans"]
    describe = residual_leaks if circuit.withholds_choices else _describe_choice_leaks
    return [*describe(circuit, records, names)]


def residual_leaks(
    circuit: Circuit, records: Mapping[str, DatasetRecord], names: Mapping[str, str]
) -> list[str]:
    """What a circuit reveals although its prover was to withhold its choices."""
    others = {
        "the default ranges of numbers do not suit this calculation": not circuit.withholds_choices,
        f"a compared or calculated number needs more than {DEFAULT_WIDTH} bits": circuit.width
        > DEFAULT_WIDTH,
        "some value in floating point differs from that in exact arithmetic": leeway_of(circuit).floating,
    }
    return [
        *(clause for clause, holds in others.items() if holds),
        *_describe_choice_leaks(circuit, records, names),
    ]


def _describe_choice_leaks(
    circuit: Circuit, records: Mapping[str, DatasetRecord], names: Mapping[str, str]
) -> Iterator[str]:
    by_subject: dict[str, dict[str, list[_Range]]] = {}
    columns = set[str]()
    for choice in circuit.described_choices:
        if (leak := choice.reveals(choice.chosen)) is None:
            continue
        if column := _column_label_and_unit(leak, records, names):
            subject, unit = column
            columns.add(subject)
        else:
            # Front ends number the columns that the user did not name.
            is_named = choice.column and "#" not in choice.column
            subject = "an intermediate value" + (f" for {quoted(choice.column)}" if is_named else "")
            unit = leak.unit
        range_ = _Range(*(None if end is None else end * unit for end in (leak.low, leak.high)))
        ranges = by_subject.setdefault(subject if "{subject}" in leak.text else "", {})
        ranges.setdefault(leak.text, []).append(range_)

    general = by_subject.pop("", {})
    yield from (text.format(range=_ranges_of_steps(ranges)) for text, ranges in general.items())
    by_clauses: dict[tuple[tuple[str, str], ...], list[str]] = {}
    for subject, leaks in by_subject.items():
        clauses = tuple((text, _ranges_text(ranges)) for text, ranges in leaks.items())
        by_clauses.setdefault(clauses, []).append(subject)
    for ((first, range_text), *others), subjects in by_clauses.items():
        subject = subjects[0] if len(subjects) == 1 else f"each of {listed(subjects)}"
        pronoun = "it" if columns.issuperset(subjects) else "one"
        rest = (text.replace(" of {subject}", "").format(subject=pronoun, range=it) for text, it in others)
        yield "; ".join([first.format(subject=subject, range=range_text), *rest])


def _column_label_and_unit(
    leak: Leak, records: Mapping[str, DatasetRecord], names: Mapping[str, str]
) -> tuple[str, Fraction] | None:
    """The committed column that a leak is about, and the unit of its cells."""
    wire = leak.term.wire if leak.term else None
    is_committed = wire and wire.dataset and wire.part in ("value", "head")
    dataset, number = leak.column or ((wire.dataset, wire.column) if wire and is_committed else ("", 0))
    if not dataset:
        return None
    column = records[dataset].columns[number]
    type_ = ColumnType.from_json(column.type)
    if not leak.column and type_.kind not in ("int", "decimal", "float64", "text"):
        return None
    return f"{quoted(column.name)} in {fence(names[dataset])}", Fraction(1, 10 ** (type_.scale or 0))


def _ranges_of_steps(ranges: Sequence[_Range]) -> str:
    """Each is about another number, so the lower end of one must not be joined to the upper end of another."""
    texts = [*dict.fromkeys(map(str, ranges))]
    return texts[0] if len(texts) == 1 else listed(f"{text} in some steps" for text in texts)


def _ranges_text(ranges: Sequence[_Range]) -> str:
    """The distinct ranges. A mere lower bound is shown only where no range starts at it."""
    starts = {range_.low for range_ in ranges if range_.high is not None}
    floors = [low for low, high in ranges if high is None and low is not None and low not in starts]
    shown = []
    for low, high in (range_ for range_ in ranges if range_.high is not None):
        if low is None and floors and high is not None and floors[0] <= high:
            low = floors.pop(0)
        shown.append(_Range(low, high))
    return ", and in another step ".join(
        map(str, dict.fromkeys([*shown, *(_Range(low, None) for low in floors)]))
    )
