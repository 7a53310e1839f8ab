"""The properties of the data that the prover's public choices reveal (docs/disclosure.md)."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any, Final, overload

from pydantic import BaseModel

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.circuits.wording import listed, names_of, quoted
from zkp_nb.formats.records import DatasetRecord, ProofEntry
from zkp_nb.verification.disclosure.fields import Role, field_key, role_of


def _describe_width_leak(width: int) -> list[str]:
    return [f"a compared or calculated number needs more than {width - 64} bits"] if width > 64 else []


def _describe_tolerances(tolerances: Sequence[tuple[str, int]]) -> Iterator[str]:
    columns: dict[int, list[str]] = {}
    for name, exponent in tolerances:
        columns.setdefault(exponent, []).append(quoted(name))
    for exponent, names in columns.items():
        yield f"the tolerance of {listed(names)} is 1e{exponent}, which follows from the largest magnitude"


def _describe_relative_tolerances(tolerances: Sequence[tuple[str, int, int]]) -> Iterator[str]:
    columns: dict[tuple[int, int], list[str]] = {}
    for name, relative, worst in tolerances:
        columns.setdefault((relative, worst), []).append(quoted(name))
    for (relative, worst), names in columns.items():
        yield (
            f"the relative tolerance of {listed(names)} is 1e{relative}, and at most 1e{worst} in absolute terms, "
            "which follows from the largest magnitude"
        )


def _describe_margins(margins: Sequence[tuple[str, int]]) -> Iterator[str]:
    for decision, exponent in margins:
        yield f"the margin of a float {decision} is 1e{exponent}, which follows from the largest operand"


def _describe_float_sum_leaks(columns: Sequence[str]) -> Iterator[str]:
    for name in columns:
        yield (
            f"the digits of the sum of {quoted(name)} follow from its largest magnitude, "
            "and its values that are not 0 lie within 64 binary orders of magnitude, unless they are partitioned"
        )


def _describe_unit_leaks(columns: Sequence[tuple[str, int]]) -> Iterator[str]:
    return (f"the unit of {quoted(name)} follows from its largest magnitude" for name, _ in columns)


def _clause_if_set(clause: str) -> Callable[[object], list[str]]:
    return lambda value: [clause] if value else []


DESCRIPTIONS: Final[Mapping[str, Callable[[Any], Iterable[str]] | None]] = {
    "Fact.decimals": _describe_unit_leaks,
    "Filter.near": None,  # among the results
    "FloatTerms.compact": None,  # only allows further `choices`
    "FloatTerms.floating": _clause_if_set(
        "some value in floating point differs from that in exact arithmetic"
    ),
    "FloatTerms.margins": _describe_margins,
    "FloatTerms.relative": _describe_relative_tolerances,
    "FloatTerms.tie_margin": None,  # follows from `choices`
    "FloatTerms.tolerances": _describe_tolerances,
    "Part.choices": None,
    "Part.narrow": None,
    "Part.width": _describe_width_leak,
    "PlanStatement.choices": None,
    "PlanStatement.narrow": None,
    "PlanStatement.shortcuts": None,
    "PlanStatement.ties": None,  # follows from `choices`
    "PlanStatement.total_order": None,  # follows from `choices`
    "PlanStatement.width": _describe_width_leak,
    "Quotient.narrow": _clause_if_set("all divisors and quotients fit 32 bits"),
    "Trained.slack": lambda bound: (
        [f"the gradient is within {bound} standard errors of zero"] if bound else []
    ),
    "Trained.tolerance": lambda bound: [f"the gradient is within {bound} nominal standard errors of zero"],
    "_Summed.floats": _describe_float_sum_leaks,
}
"""The clauses for each `CHOICE` field. Those for `choices`, `narrow` and `shortcuts` come from the circuit."""


class Properties(Sequence[str]):
    """One line for each property. They are computed on first use, since that lowers the plans."""

    def __init__(self, entries: Sequence[ProofEntry], records: Mapping[str, DatasetRecord]) -> None:
        self._entries, self._records = entries, records

    @cached_property
    def _lines(self) -> tuple[str, ...]:
        names = names_of(self._records)
        names |= {part.id: names[key] for key, record in self._records.items() for part in record.partitions}
        lines = (
            f"{fence(names.get(table, table[:12]))}: {clause}"
            for entry in self._entries
            for table, clause in _clauses_by_table(entry, self._records, names)
        )
        return tuple(dict.fromkeys(lines))

    @overload
    def __getitem__(self, index: int) -> str: ...
    @overload
    def __getitem__(self, index: slice) -> Sequence[str]: ...
    def __getitem__(self, index: int | slice) -> str | Sequence[str]:
        return self._lines[index]

    def __len__(self) -> int:
        return len(self._lines)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Sequence) and self._lines == tuple(other)

    def __hash__(self) -> int:
        return hash(self._lines)

    def __repr__(self) -> str:
        return repr(self._lines)


def _clauses_by_table(
    entry: ProofEntry, records: Mapping[str, DatasetRecord], names: Mapping[str, str]
) -> Iterator[tuple[str, str]]:
    whole = parse(entry.statement)
    if not getattr(whole, "shares_circuit", False):
        for table, statement, known in _circuit_statements(entry, records):
            yield from ((table, clause) for clause in _disclosure_clauses(statement, known, names))
        return
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.verification.disclosure.choices import describe_shared_leaks

    yield from ((whole.inputs[0], clause) for clause in describe_shared_leaks(whole, records, names))
    for plan in whole.parts:
        if not getattr(plan, "withholds_choices", False):
            yield from ((plan.outputs[0], clause) for clause in _describe_choices(plan))


def _circuit_statements(
    entry: ProofEntry, records: Mapping[str, DatasetRecord]
) -> Iterator[tuple[str, Statement, Mapping[str, DatasetRecord]]]:
    """Each statement that has a circuit of its own, with the id of the table that it is about and its records."""
    statement = parse(entry.statement)
    if not entry.parts:
        yield from (((part.outputs or part.inputs)[0], part, records) for part in statement.parts)
        return
    yield from ((claim.inputs[0], claim, records) for claim in statement.parts if not claim.outputs)
    known = {**records, **{part.id: part for record in records.values() for part in record.partitions}}
    seen, widest = set[str](), _max_width_checksum_ids(statement)
    for part in entry.parts:
        # Partitions of one size with the same choices reveal the same.
        document: Mapping[str, Any] = part.statement
        parameters = document["parameters"]
        if (
            document.get("witnesses")
            and document["witnesses"][0] in widest
            and (parameters.get("width"), parameters.get("hides_magnitudes")) == (192, True)
        ):
            continue
        sizes = [record.n_rows for record in (*map(known.__getitem__, document["inputs"]), *part.records)]
        key = repr(({**parameters, "row": 0}, sizes))
        if key not in seen:
            seen.add(key)
            witnesses = {record.id: record for record in part.records}
            yield (statement.outputs or statement.inputs)[0], parse(part.statement), known | witnesses


def _max_width_checksum_ids(statement: Statement) -> set[str]:
    """The checksum tables of the facts whose parts take the greatest width whatever the values are."""
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.circuits.partitions.exchanged_facts import WidestFact
    from zkp_nb.circuits.partitions.statement import Partitioned

    claims = zip(statement.claims, statement.parts, strict=True) if isinstance(statement, Partitioned) else ()
    return {
        stage.checksums for proof, claim in claims if isinstance(claim, WidestFact) for stage in proof.stages
    }


def _disclosure_clauses(
    statement: Statement, records: Mapping[str, DatasetRecord], names: Mapping[str, str]
) -> Iterator[str]:
    if hasattr(statement, "choices"):
        # Imported on first use: building the classes of plans takes time.
        from zkp_nb.verification.disclosure.choices import describe_circuit_leaks

        yield from describe_circuit_leaks(statement, records, names)
        if statement.kind == "plan" and getattr(statement, "withholds_choices", False):
            return  # Its tolerances follow from the choices, and the clauses cover its other fields.
    if statement.kind == "totals-checksum":
        totals = records[statement.inputs[0]].columns
        if any(total.type.get("rounded") and total.type.get("bits") == 128 for total in totals):
            yield "the unit of a sum of floats follows from their largest magnitude"
    yield from _describe_choices(statement)


def _describe_choices(model: BaseModel) -> Iterator[str]:
    for name, value in model:
        role = role_of(type(model), name)
        # A plan holds no choice, and may be huge as a tree.
        if role is Role.PART and isinstance(value, BaseModel) and name != "plan":
            yield from _describe_choices(value)
        elif role is Role.CHOICE and (describe := DESCRIPTIONS.get(field_key(type(model), name))):
            yield from describe(value)
