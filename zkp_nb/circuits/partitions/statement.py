"""The statement that ordinary claims hold of partitioned datasets, and the parts that its proof must have."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from copy import copy
from functools import cached_property, partial
from itertools import accumulate, chain, count, islice
from math import prod
from typing import Annotated, Any, ClassVar, Final, NamedTuple, TypeAlias

from pydantic import Field, JsonValue

from zkp_nb.circuits.conjunctions import MAX_CLAIMS
from zkp_nb.circuits.decimals import decimal_text
from zkp_nb.circuits.partitions.buckets import Bucket, ExchangeChecksum, hash_family
from zkp_nb.circuits.partitions.exchanged_facts import (
    TABLES,
    ExchangedFact,
    FactStage,
    WidestFact,
    first_stage,
    with_bucket_number,
)
from zkp_nb.circuits.partitions.exchanges import IN_STEPS, Exchange, union_branches, unsupported
from zkp_nb.circuits.partitions.facts import FORMAT_4_KINDS, TABLE, Aggregated
from zkp_nb.circuits.partitions.parts import MAX_TERMS, Part, RowsChecksum, TotalsChecksum, reads_totals
from zkp_nb.circuits.partitions.splitting import (
    EXTREMES,
    Split,
    split,
    split_fact,
    totals_names,
    with_error_bounds,
)
from zkp_nb.circuits.plans.circuit import USUAL, WIDTHS, Version
from zkp_nb.circuits.plans.floats.units import REACH
from zkp_nb.circuits.plans.meaning.resolution import mixes_zones, null_columns, resolve
from zkp_nb.circuits.plans.shortcuts import SHORTCUTS_FORMAT
from zkp_nb.circuits.plans.statement import PlanStatement, table_fields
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
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.sharing import check_size, tree_size
from zkp_nb.formats.plan.ties import number_tie_sites
from zkp_nb.formats.records import DatasetRecord, sha256_hex

MAX_STAGES: Final = 16
"""Of one claim."""

Sides: TypeAlias = tuple[Annotated[int, Field(ge=1)], Annotated[int, Field(ge=0)]]


class Exchanged(DocumentModel):
    """The table of an exchange, and how many checksums there are of the rows that enter it and of its buckets."""

    table: DatasetId
    sides: Sides


class Stage(DocumentModel):
    """The tables of one pass over the partitions.

    Attributes:
        checksums: one row for each partition of the input, then for each of the output or for the totals.
        sides: how many of its rows are for the input, and how many follow for the result. Then come those of the
            exchanges. Further rows are padding.
        totals: of its aggregate, or the rows that it gathers for a limit; None if its result is the output.
    """

    checksums: DatasetId
    sides: Sides
    totals: DatasetId | None
    exchanges: tuple[Exchanged, ...] = Field(default=(), exclude_if=lambda exchanges: not exchanges)

    @property
    def balances(self) -> list[tuple[int, Sides]]:
        """The first row and the sides of the checksums that must cancel: those of the result, then of each exchange."""
        sides = [self.sides, *(exchange.sides for exchange in self.exchanges)]
        return [*zip(accumulate(map(sum, sides), initial=0), sides, strict=False)]


class Proof(Stage):
    """One claim and the last stage of its proof.

    Attributes:
        earlier: the stages whose totals it reads, in order.
    """

    claim: dict[str, JsonValue]
    earlier: tuple[Stage, ...] = Field(
        default=(), max_length=MAX_STAGES - 1, exclude_if=lambda stages: not stages
    )

    @property
    def stages(self) -> tuple[Stage, ...]:
        """All of them."""
        return (*self.earlier, self)


class Run(NamedTuple):
    """A plan on one partition, or on the buckets with one number.

    Attributes:
        large: those of its inputs that differ from run to run. An input of a union may have none.
    """

    plan: op.Plan
    inputs: tuple[str, ...]
    large: tuple[DatasetRecord, ...]


def partitions_of(record: DatasetRecord) -> tuple[DatasetRecord, ...]:
    """The partitions of a dataset. An unpartitioned dataset is its own only partition, or has none if empty."""
    return record.partitions or ((record,) if record.n_rows else ())


class Outline:
    """How the first stage of a claim is proven. `next_stage` gives the others.

    Attributes:
        tables: the record of each table of the plans.
        large: the first table that is read partition by partition.
        each, rest, fragments, exchanges, table, gather, limit: see `Split`. A fact has no rest.
        earlier: the ids of the totals of the earlier stages.
        exchanged: the record of each exchange, by its name in the plans. `bind` adds them.
        fact: the claim as an aggregate, unless it is a plan.

    Raises:
        StatementError: it cannot be proven partition by partition.
    """

    def __init__(self, claim: Statement, records: Records) -> None:
        self.claim, self._records = claim, records
        self.fact: Aggregated | FactStage | None = None
        self.earlier: tuple[str, ...] = ()
        if isinstance(claim, ExchangedFact):
            self.tables = {
                name: records[dataset] for name, dataset in zip(TABLES, claim.inputs, strict=False)
            }
            self.fact = first_stage(claim, [Source(record.id, record) for record in self.tables.values()])
            self._large, parts = [*self.tables], self.fact.split
        elif not isinstance(claim, PlanStatement):
            self._large, self.tables = [TABLE], {TABLE: records[claim.inputs[0]]}
            source = Source(claim.inputs[0], self.tables[TABLE])
            self.fact = Aggregated(claim, source)
            parts = split_fact(self.fact.plan, TABLE, source.names)
        elif claim.kind != "plan":  # Nothing here would compare the plan with the operation.
            raise Unsupported(f"A statement of kind {claim.kind!r} cannot be proven partition by partition.")
        else:
            self.tables = {
                name: records[table]
                for name, table in zip(op.tables_of(claim.plan), claim.inputs, strict=True)
            }
            partitioned = [name for name, record in self.tables.items() if record.partitions]
            self._large = partitioned or [max(self.tables, key=lambda name: self.tables[name].n_rows)]
            # The parts cannot tell which columns of the totals or of an exchange were constants.
            plan = resolve(claim.plan, self.tables) if claim.version > 2 else claim.plan
            parts = self._split(plan)
        self.large = self._large[0]
        self._begin_stage(parts)

    def _split(self, plan: op.Plan) -> Split:
        assert isinstance(self.claim, PlanStatement)
        schemas = {name: [it.name for it in record.columns] for name, record in self.tables.items()}
        parts = split(plan, self._large, schemas, self.claim.version)
        plans = (*parts.fragments, *(exchange.plan for exchange in chain(*parts.exchanges)))
        has_union = any(isinstance(operator, op.Union) for own in plans for operator in op.operators_of(own))
        # A branch does not know the zones of the others.
        if has_union and self.claim.version > 2 and mixes_zones(plan, self.tables):
            raise unsupported("a union or an outer join, and a choice between times of different zones,")
        return parts

    def _begin_stage(self, parts: Split) -> None:
        self.exchanged: dict[str, DatasetRecord] = {}
        self.each, self.rest, self.fragments, self.exchanges, self.table, self.gather, self.limit = parts
        self.is_last = self.rest is None or ({*op.tables_of(self.rest)} - {self.table}).isdisjoint(
            self._large
        )
        self._by_bucket = False
        if isinstance(self.fact, FactStage):
            self.is_last, self._by_bucket = self.fact.following is None, self.fact.by_bucket
        if self.rest is not None and self.is_last and self._records[self.claim.outputs[0]].partitions:
            raise Unsupported(
                "The result of an aggregate or a limit cannot be partitioned.",
                todo="Raise the memory budget.",
            )

    def next_stage(self, totals: DatasetRecord) -> Outline:
        """The outline of `rest`, which reads this stage's totals like any small table."""
        if len(self.earlier) + 1 >= MAX_STAGES:
            raise Unsupported(
                f"A query may have at most {MAX_STAGES} stages that read partitioned datasets.",
                why="Each subquery with an aggregate or a limit takes one, as does an outer join from a small table.",
                todo="Split it into several queries.",
            )
        outline = copy(self)
        outline.tables, outline.earlier = self.tables | {self.table: totals}, (*self.earlier, totals.id)
        if isinstance(self.fact, FactStage) and (following := self.fact.following):
            outline.tables, outline.fact = {TABLE: totals}, following
            outline._begin_stage(following.split)
        else:
            outline._begin_stage(outline._split(self.rest_over(totals)))
        return outline

    def settled_ties(self, of_rest: tuple[int, ...]) -> tuple[int, ...]:
        """The `ties` of the claim, given those of the last stage's `rest`. Checksums leave no ties open."""
        assert isinstance(self.claim, PlanStatement)
        count, remaining = (
            len(number_tie_sites(self.claim.plan)),
            len(number_tie_sites(self.rest)) if self.rest else 0,
        )
        if self.table == self.large and not self.earlier and count == remaining:
            return of_rest  # The operators have kept their numbers.
        return tuple(range(count)) if of_rest == tuple(range(remaining)) else ()

    def bind(self, group: Sequence[Exchange], records: Sequence[DatasetRecord]) -> None:
        """Sets the tables of the next group of exchanges.

        Raises:
            StatementError: they do not fit it.
        """
        kinds = set[tuple[tuple[str, bool], ...]]()
        for exchange, record in zip(group, records, strict=True):
            if not 0 < len(record.partitions) == len(records[0].partitions) or not _has_columns(
                record, exchange
            ):
                raise StatementError("The table of an exchange does not fit its plan.")
            kinds.add(
                tuple(hash_family(ColumnType.from_json(record.columns[at].type)) for at in exchange.keys)
            )
            self.exchanged[exchange.table] = record
        if len(kinds) > 1:
            raise Unsupported(
                "The keys of a join of two partitioned datasets are of different kinds.",
                todo="Cast one key to the type of the other. Commit keys that are floats with a scale.",
            )

    def runs(self, *plans: op.Plan) -> list[Run]:
        """Each branch of each plan on each partition of its large table, or on the buckets of its exchanges."""
        return [*self._runs(*plans)]

    def _union_branches(self, plans: Iterable[op.Plan]) -> Iterator[op.Plan]:
        return (branch for plan in plans for branch in union_branches(plan, {*self._large, *self.exchanged}))

    def _runs(self, *plans: op.Plan) -> Iterator[Run]:
        tables = self.tables | self.exchanged
        for plan in self._union_branches(plans):
            names = op.tables_of(plan)
            large = [name for name in names if name in self._large or name in self.exchanged]
            for number, records in enumerate(
                zip(*(partitions_of(tables[name]) for name in large), strict=True) if large else [()]
            ):
                own = tables | dict(zip(large, records, strict=True))
                is_numbered = self._by_bucket and isinstance(plan, op.Aggregate)
                run_plan = with_bucket_number(plan, number) if is_numbered else plan
                yield Run(run_plan, tuple(own[name].id for name in names), records)

    @property
    def partitions(self) -> tuple[DatasetRecord, ...]:
        """The partitions of the large table."""
        return partitions_of(self.tables[self.large])

    def seed(self, totals: str | None, factors: Sequence[int]) -> str:
        """The seed of the challenges. It binds everything that the checksums depend on."""
        rest = f"{totals or ''}:{','.join(map(str, factors))}"
        rest += "".join(f":{record.id}" for record in self.exchanged.values())
        rest += "".join(f";{totals}" for totals in self.earlier)
        return sha256_hex(b"zkp_nb/checksums/v1\x00" + self.claim.canonical() + rest.encode())

    def checksum_parts(
        self, proof: Stage, factors: tuple[int, ...], copied: tuple[int, ...]
    ) -> Iterator[Part]:
        """The parts whose checksums show the result, without what its prover chooses.

        They are made on demand, since a short entry can call for many large parts that it does not have.

        Args:
            factors, copied: see `RowsChecksum`.
        """
        plan, totals = self.each, proof.totals
        if self.gather and totals:
            yield from self._gather_parts(self.gather, proof, self._records[totals], copied)
            return
        if self.gather or isinstance(plan, op.Aggregate) != (totals is not None):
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
        last, row = (result.id,) if reads_totals(plan) else (), count()
        for run in self._runs(*self.fragments):
            yield rows(inputs=(*run.inputs, *last), row=next(row), plan=run.plan)
        for partition in partitions_of(result):
            if isinstance(plan, op.Aggregate):
                extremes = tuple(it.function in EXTREMES for it in plan.measures)
                listed = self.fact.stated_slots() if self.fact else None
                own: dict[str, Any] = {"keys": len(plan.keys), "extremes": extremes, "listed": listed}
                own["limits"] = self.fact.bounds() if self.fact else ()
                own["fractions"] = tuple(
                    (at, total.fraction) for at, total in enumerate(plan.measures) if total.fraction
                )
                yield TotalsChecksum(inputs=(partition.id,), row=next(row), **own, **shared)
            else:
                yield rows(inputs=(partition.id,), row=next(row), plan=op.Scan(table=TABLE))

    def _gather_parts(
        self, gather: Exchange, stage: Stage, record: DatasetRecord, copied: tuple[int, ...]
    ) -> Iterator[Part]:
        if record.partitions or not record.n_rows or not _has_columns(record, gather):
            raise StatementError("The table of gathered rows does not fit its plan.")
        seed = self.seed(record.id, [1] * len(gather.plan.columns))
        part, row = _exchange_part_factory(record, stage.checksums, seed, copied), count()
        yield from self._entering_parts(gather, part, row)
        yield part(inputs=(record.id,), row=next(row), plan=gather.rows(), bucket=None)

    def _entering_parts(
        self, exchange: Exchange, part: partial[ExchangeChecksum], row: Iterator[int]
    ) -> Iterator[Part]:
        tables = self.tables | self.exchanged
        for plan in self._union_branches([exchange.plan]):
            blank = (
                set()
                if plan == exchange.plan
                else null_columns(plan, tables) - null_columns(exchange.plan, tables)
            )
            for run in self._runs(plan):
                yield part(
                    inputs=run.inputs, row=next(row), plan=plan, bucket=None, blank=tuple(sorted(blank))
                )

    def exchange_parts(
        self, exchange: Exchange, checksums: str, seed: str, start: int, copied: tuple[int, ...]
    ) -> Iterator[Part]:
        """The same for an exchange, whose checksums begin in the row `start`."""
        record = self.exchanged[exchange.table]
        part, row = _exchange_part_factory(record, checksums, seed, copied), count(start)
        yield from self._entering_parts(exchange, part, row)
        bucket = partial(Bucket, count=len(record.partitions), keys=exchange.keys, nulls=exchange.nulls)
        for number, run in enumerate(self._runs(exchange.rows())):
            hashes = None if self._by_bucket else bucket(number=number)
            yield part(inputs=run.inputs, row=next(row), plan=run.plan, bucket=hashes)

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

    def inputs(self, plan: op.Plan, totals: str) -> tuple[str, ...]:
        """The inputs of `rest`, given the id of the totals."""
        return tuple(totals if name == self.table else self.tables[name].id for name in op.tables_of(plan))

    def rest_over(self, totals: DatasetRecord) -> op.Plan:
        """`rest`, with a bound on the error of each sum whose type in the totals is rounded."""
        assert self.rest is not None
        if not isinstance(self.each, op.Aggregate):
            return self.rest
        scans = (operator for operator in op.occurrences_of(self.each) if isinstance(operator, op.Scan))
        rows = min(prod(self.tables[scan.table].n_rows + 1 for scan in scans), MAX_TERMS)
        sums = {measure.name for measure in self.each.measures if measure.function == "sum"}
        types = {column.name: ColumnType.from_json(column.type) for column in totals.columns}
        errors = {
            name: decimal_text(rows * REACH, 3 + (type_.scale or 0))
            if type_.rounded and name in sums
            else None
            for name, type_ in types.items()
        }
        return with_error_bounds(self.rest, self.table, errors) if any(errors.values()) else self.rest

    def check(self, proof: Proof, parts: Iterator[Statement]) -> None:
        """Takes the statements of the claim's parts from `parts`.

        Raises:
            StatementError: they are not those that prove it.
        """
        outline = self
        for stage in proof.earlier:
            if outline.is_last or stage.totals is None:
                raise _wrong_parts_error()
            outline._check_stage(stage, parts)
            outline = outline.next_stage(self._records[stage.totals])
        if not outline.is_last:
            raise _wrong_parts_error()
        outline._check_stage(proof, parts)
        if isinstance(self.claim, PlanStatement):
            outline._check_plan(self.claim, proof, parts)

    def _check_stage(self, proof: Stage, parts: Iterator[Statement]) -> None:
        exchanges = [exchange for group in self.exchanges for exchange in group]
        if len(exchanges) != len(proof.exchanges):
            raise _wrong_parts_error()
        tables = (self._records[exchange.table] for exchange in proof.exchanges)
        for group in self.exchanges:
            self.bind(group, [*islice(tables, len(group))])
        first = _next_checksum_part(parts)
        if isinstance(self.claim, WidestFact) and first.version < 3:
            raise StatementError("The parts of the proof have an earlier version than its fact needs.")
        if isinstance(self.claim, PlanStatement) and first.version < self.claim.version:
            # Otherwise a prover could avoid `check_constants`.
            raise StatementError("The parts of the proof have an earlier version than its plan.")
        if (
            isinstance(self.claim, PlanStatement)
            and first.version > 2
            and first.version != self.claim.version
        ):
            raise StatementError("The parts of the proof have a later version than its plan.")
        wanted = self.checksum_parts(proof, first.factors, first.copied)
        _check_expected_parts(first, parts, wanted, proof.sides, self._runs(*self.fragments), first)
        for exchange, (start, sides) in zip(exchanges, proof.balances[1:], strict=True):
            own = _next_checksum_part(parts)
            wanted = self.exchange_parts(exchange, proof.checksums, first.seed, start, own.copied)
            _check_expected_parts(own, parts, wanted, sides, self._runs(exchange.plan), first)
        if isinstance(self.claim, PlanStatement) and self.claim.version > 2:
            self._check_resolved(proof.totals)

    def _check_resolved(self, totals: str | None) -> None:
        """Requires that no part adds a conversion, since the prover picks the types of the totals and exchanges."""
        plans = (*self.fragments, *(exchange.plan for exchange in chain(*self.exchanges)))
        parts = [(plan, self.tables | self.exchanged) for plan in self._union_branches(plans)]
        if self.rest is not None and totals is not None:
            record = self._records[totals]
            parts.append((self.rest_over(record), self.tables | {self.table: record}))
        if any(resolve(plan, tables) != plan for plan, tables in parts):
            raise Unsupported(
                "The types of the totals or of an exchange would change what a constant of the plan means.",
                todo=IN_STEPS,
            )

    def _check_plan(self, claim: PlanStatement, proof: Proof, parts: Iterator[Statement]) -> None:
        # Shortcuts and shares are judged with a circuit, and a claim has none. No format of its parts has mixed values.
        if claim.format_version >= SHORTCUTS_FORMAT:
            raise StatementError("A claim about partitions cannot have shortcuts, shares or mixed values.")
        plain = plan_claim(claim.plan, self.tables, self._records[claim.outputs[0]], claim.version)
        if self.rest is None or proof.totals is None:
            _require_same(claim, plain, ties=self.settled_ties(()))
            return
        final = next(parts, None)
        if not isinstance(final, PlanStatement) or (claim.has_rowid, claim.ties) != (
            plain.has_rowid,
            self.settled_ties(final.ties),
        ):
            raise _wrong_parts_error()
        inputs, plan = self.inputs(self.rest, proof.totals), self.rest_over(self._records[proof.totals])
        _require_same(
            final,
            claim,
            inputs=inputs,
            plan=plan,
            witnesses=final.witnesses,
            has_rowid=final.has_rowid,
            ties=final.ties,
        )


def plan_claim(
    plan: op.Plan, tables: Mapping[str, DatasetRecord], output: DatasetRecord, version: Version = USUAL
) -> PlanStatement:
    """The claim that the output is the result of a plan, in any order. Version 2 wrote it as version 1."""
    sources = {name: Source(tables[name].id, tables[name]) for name in op.tables_of(plan)}
    return PlanStatement(
        inputs=tuple(each.dataset for each in sources.values()),
        outputs=(output.id,),
        plan=plan,
        version=version if version > 2 else 1,
        width=WIDTHS[0],
        narrow=(),
        choices=(),
        ordered_by=0,
        **table_fields(plan, sources, Source(output.id, output)),
    )


def _has_columns(record: DatasetRecord, exchange: Exchange) -> bool:
    if [column.name for column in record.columns] != exchange.names:
        return False
    return (record.columns[-1].type, record.columns[-1].nullable) == (ColumnType("bool").to_json(), False)


def _exchange_part_factory(
    record: DatasetRecord, checksums: str, seed: str, copied: tuple[int, ...]
) -> partial[ExchangeChecksum]:
    types = tuple(column.type for column in record.columns[:-1])
    return partial(
        ExchangeChecksum,
        version=USUAL,
        witnesses=(checksums,),
        seed=seed,
        types=types,
        factors=(1,) * len(types),
        copied=copied,
    )


def _next_checksum_part(parts: Iterator[Statement]) -> RowsChecksum:
    if not isinstance(part := next(parts, None), RowsChecksum):
        raise _wrong_parts_error()
    return part


def _check_expected_parts(
    head: Part,
    parts: Iterator[Statement],
    wanted: Iterable[Part],
    sides: Sides,
    runs: Iterable[Run],
    first: Part,
) -> None:
    """Requires `head` and the next parts to be the wanted ones, of which those of the runs are one side.

    Args:
        first: the claim's first part, whose version all share.
    """
    given, total = chain([head], parts), 0
    for part in wanted:
        if not isinstance(actual := next(given, None), Part):
            raise _wrong_parts_error()
        chosen = {name: getattr(actual, name) for name in ("width", "narrow", "choices", "hides_magnitudes")}
        chosen |= {name: getattr(first, name) for name in ("version", "max_proof")}
        _require_same(actual, part, witnesses=(part.witnesses[0], *actual.witnesses[1:]), **chosen)
        total += 1
    if (sides[0], sum(sides)) != (len([*runs]), total):
        raise _wrong_parts_error()


def _require_same(actual: Statement, wanted: Statement, **changes: object) -> None:
    if actual.canonical() != wanted.model_copy(update=changes).canonical():
        raise _wrong_parts_error()


def _wrong_parts_error() -> StatementError:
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
        return cls(claims=tuple(proofs), **_datasets_by_role(proofs, [parse(each.claim) for each in proofs]))

    @cached_property
    def parts(self) -> tuple[Statement, ...]:
        """The claims.

        Raises:
            StatementError: one cannot be read, or the datasets named are not those of the claims.
        """
        claims = tuple(parse(each.claim) for each in self.claims)
        for claim in claims:
            if isinstance(claim, PlanStatement):  # Splitting it visits each occurrence of an operator.
                check_size(tree_size(claim.plan))
        roles = _datasets_by_role(self.claims, claims)
        if any(each.witnesses for each in claims) or roles != {role: getattr(self, role) for role in roles}:
            raise StatementError("The statement does not name the datasets of its claims.")
        return claims

    @property
    def format_version(self) -> FormatVersion:
        if any(claim.format_version == 10 for claim in self.parts):
            return 10
        if any(claim.format_version == 6 for claim in self.parts):
            return 6
        has_exchanges = any(proof.exchanges for proof in self.claims)
        has_later = any(claim.format_version == 5 or claim.kind not in FORMAT_4_KINDS for claim in self.parts)
        return 5 if has_exchanges or has_later else 4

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
            raise _wrong_parts_error()

    def tasks(self, builder: Builder) -> Sequence[Task]:
        def cancel(checksums: str, start: int, sides: Sides, builder: Builder) -> None:
            source = builder.table(checksums)
            if start + sum(sides) > source.extent.rows:
                raise _wrong_parts_error()
            signs = 2 * builder.first(source, start + sides[0]) - builder.first(source, start + sum(sides))
            if start:
                signs = signs - builder.first(source, start)
            builder.sum(source, signs * builder.column(source.columns[0]), builder.constant(0))

        stages = (stage for proof in self.claims for stage in proof.stages)
        return [partial(cancel, stage.checksums, *balance) for stage in stages for balance in stage.balances]


def _datasets_by_role(proofs: Sequence[Proof], claims: Sequence[Statement]) -> dict[str, tuple[str, ...]]:
    stages = (stage for proof in proofs for stage in proof.stages)
    witnesses = ((it.checksums, it.totals, *(exchange.table for exchange in it.exchanges)) for it in stages)
    return {
        "inputs": tuple(dict.fromkeys(it for each in claims for it in each.inputs)),
        "outputs": tuple(dict.fromkeys(it for each in claims for it in each.outputs)),
        "witnesses": tuple(dict.fromkeys(table for tables in witnesses for table in tables if table)),
    }
