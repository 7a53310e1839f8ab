"""The statement that ordinary claims hold of partitioned datasets, and the parts that its proof must have."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property, partial
from itertools import chain
from typing import Annotated, Any, ClassVar

from pydantic import Field, JsonValue

from zkp_nb.circuits.conjunctions import MAX_CLAIMS
from zkp_nb.circuits.partitions.facts import TABLE, Aggregated
from zkp_nb.circuits.partitions.parts import Part, RowsChecksum, TotalsChecksum, reads_totals
from zkp_nb.circuits.partitions.splitting import EXTREMES, split, totals_names
from zkp_nb.circuits.plans.circuit import WIDTHS
from zkp_nb.circuits.plans.statement import PlanStatement, stated_of_tables
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.program import MAX_PROOF
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import (
    DatasetId,
    DocumentModel,
    FormatVersion,
    Records,
    Statement,
    parse,
    register,
)
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.records import DatasetRecord, sha256_hex


class Proof(DocumentModel):
    """One claim and the tables that its proof needs.

    Attributes:
        checksums: one row for each partition of the input, then for each of the output or for the totals.
        sides: how many of its rows are for the input, and how many follow for the result. Further rows are padding.
        totals: of the claim's aggregate; None if it has none.
    """

    claim: dict[str, JsonValue]
    checksums: DatasetId
    sides: tuple[Annotated[int, Field(ge=1)], Annotated[int, Field(ge=0)]]
    totals: DatasetId | None


def partitions_of(record: DatasetRecord) -> tuple[DatasetRecord, ...]:
    """The partitions of a dataset. An unpartitioned dataset is its own only partition, or has none if empty."""
    return record.partitions or ((record,) if record.n_rows else ())


class Outline:
    """How a claim is proven.

    Attributes:
        tables: the record of each table of the plans.
        large: the table that is read partition by partition.
        each, rest: see `Split`. A fact has no rest.
        fact: the claim as an aggregate, unless it is a plan.

    Raises:
        StatementError: it cannot be proven partition by partition.
    """

    def __init__(self, claim: Statement, records: Records) -> None:
        self.claim, self._records = claim, records
        self.fact: Aggregated | None = None
        self.each: op.Plan
        self.rest: op.Plan | None = None
        if not isinstance(claim, PlanStatement):
            self.large, self.tables = TABLE, {TABLE: records[claim.inputs[0]]}
            self.fact = Aggregated(claim, Source(claim.inputs[0], self.tables[TABLE]))
            self.each = self.fact.plan
            return
        if claim.kind != "plan":  # Nothing here would compare the plan with the operation.
            raise Unsupported(f"A statement of kind {claim.kind!r} cannot be proven partition by partition.")
        self.tables = {
            name: records[it] for name, it in zip(op.tables_of(claim.plan), claim.inputs, strict=True)
        }
        if sum(bool(each.partitions) for each in self.tables.values()) > 1:
            raise Unsupported(
                "A query can read only one partitioned dataset.",
                todo="Filter or group the others first, so that they fit in memory.",
            )
        self.large = max(
            self.tables, key=lambda name: (bool(self.tables[name].partitions), self.tables[name].n_rows)
        )
        self.each, self.rest = split(claim.plan, self.large)
        if self.rest is not None and records[claim.outputs[0]].partitions:
            raise Unsupported(
                "The result of an aggregate cannot be partitioned.", todo="Raise the memory budget."
            )

    @property
    def partitions(self) -> tuple[DatasetRecord, ...]:
        """The partitions of the large table."""
        return partitions_of(self.tables[self.large])

    def seed(self, totals: str | None, factors: Sequence[int]) -> str:
        """The seed of the challenges. It binds everything that the checksums depend on."""
        rest = f"{totals or ''}:{','.join(map(str, factors))}"
        return sha256_hex(b"zkp_nb/checksums/v1\x00" + self.claim.canonical() + rest.encode())

    def checksum_parts(self, proof: Proof, factors: tuple[int, ...], copied: tuple[int, ...]) -> list[Part]:
        """One part for each row of the checksums, without what its prover chooses.

        Args:
            factors, copied: see `RowsChecksum`.
        """
        plan, totals = self.each, proof.totals
        if isinstance(plan, op.Aggregate) != (totals is not None):
            raise StatementError("A claim has a table of totals if it aggregates, and none otherwise.")
        result = self._records[totals or self.claim.outputs[0]]
        columns = result.columns
        if isinstance(plan, op.Aggregate):
            columns = columns[: len(plan.keys) + len(plan.measures)]
            self._check_totals(plan, result, factors)
        shared: dict[str, Any] = {"witnesses": (proof.checksums,), "seed": self.seed(totals, factors)}
        rows = partial(
            RowsChecksum, types=tuple(it.type for it in columns), factors=factors, copied=copied, **shared
        )
        last = (result.id,) if reads_totals(plan) else ()
        parts: list[Part] = [
            rows(inputs=(*self.inputs(plan, each.id), *last), row=at, plan=plan)
            for at, each in enumerate(self.partitions)
        ]
        for at, each in enumerate(partitions_of(result), len(parts)):
            if isinstance(plan, op.Aggregate):
                extremes = tuple(it.function in EXTREMES for it in plan.measures)
                listed = self.fact.listed() if self.fact else None
                own: dict[str, Any] = {"keys": len(plan.keys), "extremes": extremes, "listed": listed}
                parts.append(TotalsChecksum(inputs=(each.id,), row=at, **own, **shared))
            else:
                parts.append(rows(inputs=(each.id,), row=at, plan=op.Scan(table=TABLE)))
        return parts

    def _check_totals(self, plan: op.Aggregate, totals: DatasetRecord, factors: Sequence[int]) -> None:
        types = [each.to_json() for each in self.fact.types] if self.fact else []
        if (
            totals.partitions
            or {*factors} != {1}
            or [each.name for each in totals.columns] != totals_names(plan)
            or [each.type for each in totals.columns[: len(types)]] != types
            or not (totals.n_rows or (plan.keys and not self.fact))
        ):
            raise StatementError("The table of totals does not fit its aggregate.")

    def inputs(self, plan: op.Plan, large: str) -> tuple[str, ...]:
        """The inputs of `each` or `rest`, given the dataset that stands for the large table."""
        return tuple(large if name == self.large else self.tables[name].id for name in op.tables_of(plan))

    def check(self, proof: Proof, parts: Iterator[Statement]) -> None:
        """Takes the statements of the claim's parts from `parts`.

        Raises:
            StatementError: they are not those that prove it.
        """
        first = next(parts, None)
        if not isinstance(first, RowsChecksum):
            raise _wrong_parts()
        wanted = self.checksum_parts(proof, first.factors, first.copied)
        if proof.sides != (len(self.partitions), len(wanted) - len(self.partitions)):
            raise _wrong_parts()
        given = chain([first], parts)
        for part in wanted:
            found = next(given, None)
            if not isinstance(found, Part):
                raise _wrong_parts()
            chosen = {
                name: getattr(found, name) for name in ("width", "narrow", "choices", "hides_magnitudes")
            }
            chosen |= {name: getattr(first, name) for name in ("version", "max_proof")}
            _require_same(found, part, witnesses=(proof.checksums, *found.witnesses[1:]), **chosen)
        if isinstance(self.claim, PlanStatement):
            self._check_plan(self.claim, proof, parts)

    def _check_plan(self, claim: PlanStatement, proof: Proof, parts: Iterator[Statement]) -> None:
        plain = plan_claim(claim.plan, self.tables, self._records[claim.outputs[0]])
        if self.rest is None or proof.totals is None:
            _require_same(claim, plain)
            return
        found = next(parts, None)
        if not isinstance(found, PlanStatement) or claim.has_rowid != plain.has_rowid:
            raise _wrong_parts()
        inputs = self.inputs(self.rest, proof.totals)
        _require_same(
            found, claim, inputs=inputs, plan=self.rest, witnesses=found.witnesses, has_rowid=found.has_rowid
        )


def plan_claim(plan: op.Plan, tables: Mapping[str, DatasetRecord], output: DatasetRecord) -> PlanStatement:
    """The claim that the output is the result of a plan, in any order."""
    sources = {name: Source(tables[name].id, tables[name]) for name in op.tables_of(plan)}
    return PlanStatement(
        inputs=tuple(each.dataset for each in sources.values()),
        outputs=(output.id,),
        plan=plan,
        width=WIDTHS[0],
        narrow=(),
        choices=(),
        ordered_by=0,
        **stated_of_tables(plan, sources, Source(output.id, output)),
    )


def _require_same(found: Statement, wanted: Statement, **changes: object) -> None:
    if found.canonical() != wanted.model_copy(update=changes).canonical():
        raise _wrong_parts()


def _wrong_parts() -> StatementError:
    return StatementError(
        "The parts of the proof are not those of its claim.",
        why="There must be one for each partition, in order, all with the same challenges.",
    )


@register
class Partitioned(Statement):
    """Every one of the claims holds. Its own program shows that the checksums of each claim cancel; the entry's
    parts show what the checksums are.
    """

    kind: ClassVar[str] = "partitioned"
    about_partitions = True
    shape: ClassVar[tuple[int, int, int] | None] = None

    claims: Annotated[tuple[Proof, ...], Field(min_length=1, max_length=MAX_CLAIMS)]

    @classmethod
    def of(cls, proofs: Sequence[Proof]) -> Partitioned:
        """The statement of these claims."""
        return cls(claims=tuple(proofs), **_roles(proofs, [parse(each.claim) for each in proofs]))

    @cached_property
    def parts(self) -> tuple[Statement, ...]:
        """The claims.

        Raises:
            StatementError: one cannot be read, or the datasets named are not those of the claims.
        """
        claims = tuple(parse(each.claim) for each in self.claims)
        roles = _roles(self.claims, claims)
        if any(each.witnesses for each in claims) or roles != {role: getattr(self, role) for role in roles}:
            raise StatementError("The statement does not name the datasets of its claims.")
        return claims

    @property
    def format_version(self) -> FormatVersion:
        return 5 if any(claim.format_version == 5 for claim in self.parts) else 4

    @property
    def has_size_classes(self) -> bool:
        return False

    @property
    def proof_limit(self) -> int:
        return MAX_PROOF

    def sentence(self, names: Mapping[str, str]) -> str:
        return " ".join(each.sentence(names) for each in self.parts)

    def check_parts(self, parts: Sequence[Statement], records: Records) -> None:
        """Refuses statements other than those that prove the claims, each once and in order.

        Raises:
            StatementError: the statements differ from those.
        """
        left = iter(parts)
        for proof, claim in zip(self.claims, self.parts, strict=True):
            Outline(claim, records).check(proof, left)
        if next(left, None) is not None:
            raise _wrong_parts()

    def tasks(self, builder: Builder) -> Sequence[Task]:
        def cancel(proof: Proof, builder: Builder) -> None:
            source = builder.table(proof.checksums)
            if sum(proof.sides) > source.extent.rows:
                raise _wrong_parts()
            signs = 2 * builder.first(source, proof.sides[0]) - builder.first(source, sum(proof.sides))
            builder.sum(source, signs * builder.column(source.columns[0]), builder.constant(0))

        return [partial(cancel, each) for each in self.claims]


def _roles(proofs: Sequence[Proof], claims: Sequence[Statement]) -> dict[str, tuple[str, ...]]:
    return {
        "inputs": tuple(dict.fromkeys(it for each in claims for it in each.inputs)),
        "outputs": tuple(dict.fromkeys(it for each in claims for it in each.outputs)),
        "witnesses": tuple(
            dict.fromkeys(it for each in proofs for it in (each.checksums, each.totals) if it)
        ),
    }
