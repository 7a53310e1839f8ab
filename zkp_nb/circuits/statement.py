"""The base class of statements: their document, sentence, programs and witness.

A statement is a small public document. With it and the records of the datasets that it names, anybody can
derive its programs and verify its proofs. Making the proofs also needs the data.

The names of `decimals` and `wording` are re-exported because released programs import them from here.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping, Sequence
from decimal import Decimal
from functools import cached_property
from importlib import import_module
from typing import TYPE_CHECKING, Annotated, Any, ClassVar, Final, Literal, NamedTuple, Self, TypeVar

from pydantic import BaseModel, BeforeValidator, Field, PlainSerializer, ValidationError, model_validator
from pydantic_core import to_json

from zkp_nb.circuits.compilation import LayoutCacheKey, Source, compile_programs, fastest_layouts
from zkp_nb.circuits.freedom import Bound, Freedom
from zkp_nb.circuits.kinds import KINDS, MODULE_OF, OPERATION_MODULE_OF
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.programs.program import MAX_PROOF, Program, element_budget
from zkp_nb.circuits.programs.usage import TypeUsage
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.errors import LedgerError, StatementError
from zkp_nb.formats.cells.encoding import Cells
from zkp_nb.formats.records import (
    SAFE_INTEGER,
    DatasetRecord,
    Frozen,
    Layout,
    canonical_json,
    first_error_text,
    is_canonical_json_of,
)
from zkp_nb.util.shared_work import shared_by

if TYPE_CHECKING:
    from zkp_nb.circuits.expressions.range_analysis import Found, TableBounds, ValueBound
    from zkp_nb.table import Table

VERSION: Final = 1

ROLES: Final = ("inputs", "outputs", "witnesses")

FormatVersion = Literal[1, 4, 5, 6, 7, 8, 9, 10, 11, 12]
Records = Mapping[str, DatasetRecord]
Tables = Mapping[str, "Table"]
KeysOf = Callable[[str], Collection[frozenset[str]]]
"""Gives the unique keys that are known of a table."""


def _read_integer(value: object) -> object:
    if isinstance(value, str):
        try:
            number = int(value)
        except ValueError:
            return value
        return number if str(number) == value and abs(number) > SAFE_INTEGER else value
    return value


def _write_integer(value: int) -> int | str:
    return value if abs(value) <= SAFE_INTEGER else str(value)


BigInt = Annotated[int, BeforeValidator(_read_integer), PlainSerializer(_write_integer)]
"""An integer of any size in a document."""

DatasetId = Annotated[str, Field(pattern=r"^[0-9a-f]{64}$")]


class UnknownStatement(StatementError):
    """A statement of a kind or version that this release cannot check, which says nothing about its truth."""


class DocumentModel(Frozen):
    """The base class of statements and their parts.

    Raises:
        StatementError: a field is beyond its limits.
    """

    def __init__(self, /, **fields: object) -> None:
        try:
            super().__init__(**fields)
        except ValidationError as error:
            raise _limit_error(getattr(self, "kind", None), error) from None

    # Pydantic's internal marker: without it, documents would be read by this function instead of as JSON.
    __init__.__pydantic_base_init__ = True  # type: ignore[attr-defined]


def _limit_error(kind: str | None, error: ValidationError) -> StatementError:
    """Which limit of a field is exceeded, in words, without the field's values."""
    whose = f"A statement of kind {kind!r}" if kind else "A part of a statement"
    first = error.errors(include_input=False, include_url=False)[0]
    field, limit = first["loc"][0] if first["loc"] else "", first.get("ctx", {})
    match first["type"]:
        case "too_long":
            most, given = limit["max_length"], limit["actual_length"]
            return StatementError(
                f"{whose} takes at most {most} entries as `{field}`, and not {given}.",
                todo="Name fewer, or claim it in several steps.",
            )
        case "too_short":
            least = limit["min_length"]
            return StatementError(f"{whose} takes at least {least} as `{field}`.", todo="Name more.")
        case "string_too_short":
            return StatementError(f"{whose} takes no empty text as `{field}`.", todo="Name one.")
    return StatementError(f"{whose} cannot be made like this.", why=first_error_text(error))


class ColumnSum(NamedTuple):
    """A result that is the sum of a product of columns of the first input.

    Attributes:
        factors: the columns, repeated for powers; none for a number of rows.
        text: the sum, with all digits of its scale.
        rows: over how many rows; None where the statement does not say.
    """

    factors: tuple[str, ...]
    text: str
    rows: int | None = None


class Statement(DocumentModel):
    """A claim about committed datasets.

    Attributes:
        inputs: ids of the datasets that the claim starts from.
        outputs: ids of the datasets derived from them; empty for a fact about the inputs.
        witnesses: ids of the witness tables, which were committed only for the proof.
    """

    kind: ClassVar[str]
    is_plan: ClassVar[bool] = False
    """Whether it has a field `plan`, from which its lineage and exactness follow. Operations have one too."""
    result_fields: ClassVar[frozenset[str]] = frozenset()
    """Fields that are results; the others are parameters."""
    circuit_fields: ClassVar[frozenset[str]] = frozenset()
    """Optional parameters that choose how it is proven, and change nothing about what it says."""
    strength: ClassVar[int] = 100
    """The lower, the more a statement says about how a table came to be."""
    shape: ClassVar[tuple[int, int, int] | None] = (1, 0, 0)
    """How many inputs, and the least and greatest number of outputs; None where that is not fixed."""
    about_partitions: ClassVar[bool] = False
    """Whether it is valid only as a `partitioned` statement or a proof of one, and never as a claim of its own."""
    row_order: ClassVar[RowOrder | None] = None
    """Every kind with outputs declares it; a step that does not is weak."""
    numbers_ties: ClassVar[bool] = False
    """Whether it may number equal values by their position."""
    null_rule: ClassVar[Nulls | None] = None
    reads_only_nulls: ClassVar[bool] = False
    """Whether it tests cells only for being null."""
    commutes_with_rounding: ClassVar[bool] = False
    """Whether its output is the same if the columns are rounded before or after it."""
    row_local: ClassVar[bool] = False
    """Whether its aux columns have a cell for each input row, computed from that row alone. The multiplicities of
    range checks are the exception, and add up."""
    additive: ClassVar[bool] = False
    """Whether its results for a table are the sums of those for the table's parts."""

    inputs: tuple[DatasetId, ...]
    outputs: tuple[DatasetId, ...] = ()
    witnesses: tuple[DatasetId, ...] = ()

    @model_validator(mode="after")
    def _check_shape(self) -> Self:
        if self.shape is None:
            return self
        inputs, least, most = self.shape
        if len(self.inputs) != inputs or not least <= len(self.outputs) <= most:
            raise StatementError(f"A statement of kind {self.kind!r} names the wrong number of datasets.")
        if len(set(self.outputs)) != len(self.outputs):
            # `a` and `a` are not two parts of a split.
            raise StatementError("A statement names an output twice.")
        return self

    @property
    def parts(self) -> tuple[Statement, ...]:
        """The individual statements: just this one, unless it is a conjunction of several claims."""
        return (self,)

    @property
    def format_version(self) -> FormatVersion:
        """The first format version whose verifiers can read it and its parts; 1 stands for 1 to 3."""
        return max((part.format_version for part in self.parts if part is not self), default=1)

    @property
    def is_legacy(self) -> bool:
        """Whether its own circuit is retired, so that compiling it needs `zkp_nb.legacy`."""
        return self.kind in OPERATION_MODULE_OF

    @property
    def has_size_classes(self) -> bool:
        """Whether it has one proof for each size class of tables, rather than proofs of at most 1,024 bytes."""
        return any(part is not self and part.has_size_classes for part in self.parts)

    @property
    def proof_limit(self) -> int:
        """The most bytes of each of its proofs."""
        parts = (part for part in self.parts if part is not self and part.has_size_classes)
        return min((part.proof_limit for part in parts), default=MAX_PROOF)

    @property
    def unproven(self) -> tuple[str, ...]:
        """The output columns about which it says nothing."""
        return ()

    @property
    def derived_ids(self) -> tuple[str, ...]:
        """The tables whose derivation it states, including those that one part produces and another consumes."""
        return tuple(
            dict.fromkeys(each for part in self.parts for each in part.outputs if each not in part.inputs)
        )

    def with_shared_choices(self, others: Sequence[Statement]) -> Statement:
        """The same claim, without those choices in its `circuit_fields` that the others' rows do not allow."""
        return self

    def document(self) -> dict[str, Any]:
        """The statement as JSON values: version, kind, inputs, outputs, witnesses, parameters, results."""
        fields = self.model_dump(mode="json", by_alias=True)
        roles = {role: fields.pop(role) for role in ROLES}
        return {
            "version": VERSION,
            "kind": self.kind,
            **roles,
            "parameters": {name: value for name, value in fields.items() if name not in self.result_fields},
            "results": {name: value for name, value in fields.items() if name in self.result_fields},
        }

    @property
    def claimed(self) -> BaseModel:
        """The model whose fields hold what was claimed: the statement itself, or its operation."""
        return self

    def parameters(self) -> dict[str, Any]:
        """The parameters of `claimed` as JSON values."""
        parameters: dict[str, Any] = self.document()["parameters"]
        return parameters

    def says_the_same(self, document: Mapping[str, Any]) -> bool:
        """Whether a document is its own, apart from the `circuit_fields`."""

        def claim(of: Mapping[str, Any]) -> dict[str, Any]:
            parameters = of.get("parameters")
            if not isinstance(parameters, Mapping):
                return dict(of)
            return {**of, "parameters": {k: v for k, v in parameters.items() if k not in self.circuit_fields}}

        return claim(document) == claim(self.document())

    def canonical(self) -> bytes:
        """RFC 8785 bytes of the document: what a proof's transcript absorbs."""
        return self._canonical

    @cached_property
    def _canonical(self) -> bytes:
        try:
            return canonical_json(self.document())
        except LedgerError as error:
            raise StatementError(error.what, why=error.why, todo=error.todo) from None

    def sentence(self, names: Mapping[str, str]) -> str:
        """The claim in plain English, its results included; `names` gives the datasets' names by id."""
        raise NotImplementedError

    def sentence_for(self, records: Records, names: Mapping[str, str]) -> str:
        """`sentence`, for a reader who has the records of its datasets, which may qualify it."""
        return self.sentence(names)

    @property
    def may_add_rows(self) -> bool:
        """Whether its output may have rows whose origin it does not state."""
        return False

    @property
    def rounds(self) -> frozenset[str]:
        """The output columns that it states to be rounded."""
        return frozenset()

    @property
    def rounds_by_request(self) -> frozenset[str]:
        """Those of `rounds` in which the prover may round a frame's floats so that the claim holds."""
        return self.rounds

    @property
    def rounding(self) -> Decimal | None:
        """The largest unit to which the prover has rounded one of its results; None if they are exact."""
        return None

    def freedoms(self, records: Records, names: Mapping[str, str]) -> Iterable[Freedom]:
        """The choices of rows or values that it leaves to the prover, given its inputs and their row order.

        `zkp_nb.circuits.exactness` adds those that follow from `bounds`, `unproven` and earlier steps.
        """
        return ()

    def bounds(self, records: Records) -> Mapping[str, Bound]:
        """The output columns that it proves only approximately, and how closely."""
        return {}

    @property
    def samples_rows(self) -> bool:
        """Whether the row order of its input decides only which rows a seed draws."""
        return self.row_order is RowOrder.SAMPLED

    def order_sensitive_inputs(self, records: Records) -> Collection[str]:
        """The inputs on whose row order its rows or values depend."""
        return self.inputs if self.row_order in (RowOrder.READ, RowOrder.ALIGNED, RowOrder.SAMPLED) else ()

    def order_sources(self, records: Records) -> Collection[str] | None:
        """The inputs whose row order determines that of the output; None if it leaves that open anyway."""
        if self.row_order in (None, RowOrder.OPEN, RowOrder.SAMPLED) or dict(self).get("ordered") is False:
            return None
        return self.inputs if self.row_order in (RowOrder.STACKED, RowOrder.ALIGNED) else self.inputs[:1]

    @property
    def sort_key(self) -> Sequence[str]:
        """For a fact, the columns by which it proves its input to be sorted."""
        return ()

    def unique_keys(self, known: KeysOf) -> Iterable[Collection[str]]:
        """The keys that it proves unique in its output; for a fact, in its input. Rows with a null do not count."""
        return ()

    @property
    def outcomes(self) -> frozenset[str]:
        """The columns that it uses as boolean outcomes, with null counting as false."""
        return frozenset()

    def used_columns(self, exact: Container[str]) -> Collection[str] | None:
        """The columns that it compares or calculates with; None means all columns that its document names.

        Args:
            exact: columns of its output whose numbers were not rounded.
        """
        return None

    def value_bounds(self, tables: Mapping[str, TableBounds]) -> Found:
        """Bounds on the values that it calculates, by output column; for a fact, on the values that it sums.

        An output column that is not listed has the bounds of the input columns of its name, or of its type; a
        new column has nothing larger than the inputs have. See
        `zkp_nb.circuits.expressions.range_analysis`.

        Args:
            tables: the bounds of every input, and those that the output's types imply, by dataset id.
        """
        return {}

    def column_sums(self) -> Iterable[ColumnSum]:
        """Its results that are sums over rows, for checking them against the column types."""
        return ()

    def input_bounds(self, table: TableBounds) -> Mapping[str, ValueBound]:
        """The bounds that it proves for columns of its input."""
        return {}

    def layouts(self, records: Records) -> tuple[Layout, ...]:
        """The layouts of its programs that make proving fastest.

        Raises:
            StatementError: the statement does not fit the records, or not into proofs of `proof_limit` bytes.
        """
        return fastest_layouts(LayoutCacheKey(self._source(records)))

    @property
    def binds_programs(self) -> bool:
        """Whether its transcripts absorb its programs and commitments. The document decides, not the prover."""
        return self.format_version >= 7

    def transcript_bytes(self, layouts: Sequence[Layout], records: Records | None = None) -> bytes:
        """What the transcripts of its proofs absorb. It needs the records if it `binds_programs`."""
        stated = self.canonical() + canonical_json([layout.model_dump(mode="json") for layout in layouts])
        if not self.binds_programs:
            return stated
        if records is None:
            raise StatementError("This transcript depends on the tables.", todo="Pass their records.")
        return stated + b"".join(program.digests(records) for program in self.programs(records, layouts))

    def programs(self, records: Records, layouts: Sequence[Layout] = ()) -> tuple[Program, ...]:
        """The programs of its proofs, in order.

        Args:
            layouts: how they are put together; by default as in `layouts`.

        Raises:
            StatementError: as for `layouts`, or the layouts do not belong to this statement.
        """
        return _programs_and_usage(self._source(records), tuple(layouts) or self.layouts(records))[0]

    def type_usage(self, records: Records, layouts: Sequence[Layout] = ()) -> TypeUsage:
        """The column types that its programs rely on, and those that they prove; raises as `programs`."""
        return _programs_and_usage(self._source(records), tuple(layouts) or self.layouts(records))[1]

    def witness(
        self, records: Records, tables: Tables, layouts: Sequence[Layout] = ()
    ) -> Iterator[list[Cells]]:
        """The cells of each program's aux columns, in order, computed lazily.

        Needs the data of every dataset that the statement names.

        Args:
            layouts: as for `programs`.
        """
        empty = Builder(records, tables, element_budget(self.proof_limit))
        for _, program in compile_programs(
            self._source(records), tuple(layouts) or self.layouts(records)
        ).programs:
            builder = empty.new_draft(program.limb_bits)
            for task in program.tasks:
                task(builder)
            yield builder.witness()

    def tasks(self, builder: Builder) -> Sequence[Task]:
        """The statement's tasks, each of which is compiled by a builder; by default one task for the whole
        statement.

        Args:
            builder: only for inspecting the tables; nothing is added to it.
        """
        return (self.compile,)

    def compile(self, builder: Builder) -> None:
        """Adds the statement's constraints to the builder. Statements with several tasks override `tasks` instead."""
        raise NotImplementedError

    @property
    def accepts_padding(self) -> bool:
        """Whether it keeps its meaning if an input is padded."""
        return False

    def _source(self, records: Records) -> Source:
        named = (*self.inputs, *self.outputs, *self.witnesses)
        for table in (*self.outputs, *self.witnesses) if self.accepts_padding else named:
            if table in records and records[table].is_padded:
                raise StatementError(
                    f"`{records[table].name}` is padded, and this statement would take the padding for rows.",
                    todo="Compute the result as a table, and publish that with df.zkp.publish(PATH).",
                )
        return Source(self, {each: records[each] for each in named if each in records})


@shared_by()
def _programs_and_usage(source: Source, layouts: tuple[Layout, ...]) -> tuple[tuple[Program, ...], TypeUsage]:
    """What a verifier needs of a compilation. It is kept without the tasks, which hold the whole circuit."""
    compiled = compile_programs(source, layouts)
    return tuple(program for program, _ in compiled.programs), compiled.usage


S = TypeVar("S", bound=type[Statement])
_READ: dict[str, type[Statement]] = {}
"""Kinds of statements whose modules were read."""


def register(cls: S) -> S:
    """Class decorator: makes documents of this kind readable."""
    assert cls.kind not in _READ
    assert MODULE_OF.get(cls.kind) == cls.__module__, f"kinds.py does not say where {cls.kind!r} is defined"
    _READ[cls.kind] = cls
    return cls


def kinds() -> dict[str, type[Statement]]:
    """Every kind of statement, by name."""
    return {kind: _class_of(kind) for kind in MODULE_OF}


def _class_of(kind: str) -> type[Statement]:
    if kind not in _READ:
        import_module(MODULE_OF[kind])
    return _READ[kind]


def _read(kind: str, fields: Mapping[str, Any]) -> Statement:
    if kind in MODULE_OF and (kind not in OPERATION_MODULE_OF or "plan" not in fields):
        return _class_of(kind).model_validate_json(to_json(fields))
    from zkp_nb.circuits.operations.statement import OperationStatement  # It imports this module.

    return OperationStatement.read(kind, fields)


# Unlike equality, `repr` tells 1, 1.0 and True apart. `canonical` follows from the document.
@shared_by(lambda document, canonical=b"": repr(document) if type(document) is dict else object())
def parse(document: Mapping[str, Any], canonical: bytes = b"") -> Statement:
    """The statement of a document.

    Args:
        canonical: the document's canonical JSON, where it is known.

    Raises:
        StatementError: the kind is unknown, or the document is not one that this version writes.
    """
    if not isinstance(document, Mapping):
        raise StatementError("The statement is not a JSON object.")
    kind = document.get("kind")
    if document.get("version") != VERSION or not isinstance(kind, str) or kind not in KINDS:
        raise UnknownStatement(
            "This version of zkp-nb does not know the kind or version of the statement.",
            why="It may have been written by a newer version.",
            todo="Upgrade zkp-nb, then try again.",
        )
    sections = [document.get("parameters"), document.get("results")]
    if not all(isinstance(section, Mapping) for section in sections):
        raise StatementError("The statement lacks its parameters or results.")
    fields = {role: document[role] for role in ROLES if role in document}
    for section in sections:
        fields |= section  # type: ignore[arg-type]
    try:
        canonical = canonical or canonical_json(dict(document))
        statement = _read(kind, fields)
        # Bytes are compared, because Python treats 1, 1.0 and True as equal.
        same = is_canonical_json_of(canonical, statement.document())
    except ValidationError as error:
        raise StatementError("The statement cannot be read.", why=first_error_text(error)) from None
    except LedgerError as error:
        raise StatementError("The statement cannot be read.", why=error.what) from None
    except ValueError:
        raise StatementError("The statement cannot be read.", why="It is nested too deeply.") from None
    if not same:
        raise StatementError("The statement is not in the form in which this version writes it.")
    vars(statement)["_canonical"] = canonical  # programs are found by it
    return statement
