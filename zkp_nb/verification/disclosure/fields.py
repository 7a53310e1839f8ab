"""The classification of every field of every statement and plan node.

A field that is not classified here is treated as a constant under the strictest rule, and fails a test.
"""

from __future__ import annotations

from enum import Enum, auto
from functools import cache
from types import NoneType
from typing import Annotated, Final, ForwardRef, Literal, get_args, get_origin

from pydantic import BaseModel

from zkp_nb.circuits.statement import ROLES


class Role(Enum):
    """What a field holds."""

    PART = auto()
    """Further models, whose own fields are classified."""
    STRUCTURE = auto()
    """The form of the operation, or something that follows from the public records."""
    NAME = auto()
    """Names of columns or tables, which `names` judges."""
    RESULT = auto()
    """What an explicit claim computed."""
    CHOICE = auto()
    """The prover's choice of how to prove. `properties` lists what it reveals."""

    LABEL = auto()
    """A constant that cells are tested for equality with."""
    NUMBER = auto()
    """A constant that is a bound, or a term of a formula."""
    OUTPUT = auto()
    """A constant that is written into the output."""
    ARGUMENT = auto()
    """A constant that the user passes to an operation: a quantile, a shift, a window, a limit or an offset."""
    PARAMETER = auto()
    """A constant that only an explicit claim or our own search supplies: a seed, a format, a round limit."""


CONSTANTS: Final = frozenset({Role.LABEL, Role.NUMBER, Role.OUTPUT, Role.ARGUMENT, Role.PARAMETER})

_FIELDS: Final = {
    Role.STRUCTURE: """Aggregate.digits AsofJoin.exact AsofJoin.forward AsofJoin.ordered Call.function Cast.types
        Codes.unknown Concat.ordered Conjunction.claims Covariances.ddof Cut.right ExtremeInGroups.greatest
        FillAlong.forward Flagged.unknown Folds.count GroupTable.empty JoinColumns.reduced KeyFlagged.anti
        KeyFlagged.unknown ManyJoin.keeps_left Measure.distinct Melt.ordered Opaque.reason Part.row Part.seed
        Lowered.version Lowered.max_proof Lowered.hides_magnitudes PlanStatement.withholds_choices
        PlanStatement.published_order PlanStatement.scans Regress.centers_effects Regress.endogenous
        Regress.tests_by_rows PlanStatement.splits_balances Conjunction.publishes Conjunction.shares_circuit
        PartOfTime.first PlanStatement.has_rowid PlanStatement.ordered_by PlanStatement.rounded
        Forest.exponent Forest.float32 Forest.groups Forest.rounds Forest.strings Forest.values Prediction.score
        PlanStatement.tight_windows
        PlanStatement.strict Estimate.term Objective.intercept Objective.targets Parsing.packed
        Bucket.count Bucket.keys Bucket.nulls Bucket.number Exchanged.sides Exchanged.table ExchangeChecksum.blank
        Proof.claim Stage.checksums Stage.sides Stage.totals Quotient.digits Rank.descending
        Replace.keep_others Root.digits RowsChecksum.copied RowsChecksum.factors RowsChecksum.types Rule.nullable
        Rule.type RunningExtreme.greatest RunningSum.whole Sample.size Scaled.digits SemiJoin.anti Shift.difference
        SortKey.descending SortKey.nulls_first Sorted.descending Taken.input TotalsChecksum.extremes
        TotalsChecksum.fractions TotalsChecksum.keys Variances.ddof Shape.bias SortKey.breaks_ties
        PlanStatement.inlines PlanStatement.shares PlanStatement.sums_shuffles""",
    Role.NAME: """Auc.score ColumnTypes.null_flags Dependency.dependents GroupExtremes.values Grouped.values
        Melt.kept Melt.value Melt.variable PlaceLag.place PlanStatement.renamed Quotient.left Quotient.right
        Predict.model
        Regression.target Scan.position Scan.table Stratified.label Unstack.value WeightedMeans.weight""",
    Role.RESULT: "ColumnChanges.changed TotalsChecksum.limits TotalsChecksum.listed",
    Role.CHOICE: """Filter.near FloatTerms.compact FloatTerms.floating FloatTerms.margins FloatTerms.tie_margin
        FloatTerms.relative FloatTerms.tolerances Part.choices Part.narrow Part.width PlanStatement.choices
        PlanStatement.narrow PlanStatement.ties PlanStatement.total_order PlanStatement.width Quotient.narrow
        PlanStatement.shortcuts Trained.slack Trained.tolerance Fact.decimals _Summed.floats""",
    Role.LABEL: """Across.value Compare.value Flag.value IsIn.values OneHot.others Parsed.missing Replacement.old
        Row.values Rule.allowed Rule.high Rule.low Within.high Within.low""",
    Role.NUMBER: """AsofJoin.tolerance Between.high Between.low Clipped.high Clipped.low Constant.value Cut.edges
        Histogram.edges Literal.value Moment.value Quotient.multiply Scaled.add Scaled.divide Scaled.multiply""",
    Role.OUTPUT: "Cut.labels Filled.value Labelled.labels Melted.label Replacement.new",
    Role.ARGUMENT: """Aggregate.share Measure.fraction Measure.frame Measure.offset PlaceLag.periods
        RunningSum.window Shift.periods Slice.end Slice.start Sort.limit Sort.offset""",
    Role.PARAMETER: "Parsed.formats Parsed.high Parsed.low Sample.seed Stratified.tolerance",
}

_ROLE_OF: Final = {field: role for role, fields in _FIELDS.items() for field in fields.split()}

_NAMES: Final = frozenset(
    {"across", "by", "column", "columns", "into", "key", "name", "on", "other_on", "right_on", "subset"}
)
"""Fields that hold column names in every model where they hold strings."""


@cache
def field_key(model: type[BaseModel], field: str) -> str:
    """`Class.field`, with the class that first declares the field."""
    declaring = (base for base in reversed(model.__mro__) if field in vars(base).get("__annotations__", ()))
    return f"{next(declaring, model).__name__}.{field}"


@cache
def role_of(model: type[BaseModel], field: str) -> Role | None:
    """The role of a field; None if it is not classified."""
    results = getattr(model, "result_fields", ())
    # In the statement of an operation it is a property, and the operation has the fields.
    if not isinstance(results, property) and field in results:
        return Role.RESULT
    if role := _ROLE_OF.get(field_key(model, field)):
        return role
    types = leaf_types(model.model_fields[field].annotation)
    if types <= {Literal} or (field in ROLES and field_key(model, field).startswith("Statement.")):
        return Role.STRUCTURE  # One of a few fixed words, or dataset ids.
    if all(isinstance(leaf, ForwardRef) or is_pydantic_model(leaf) for leaf in types):
        return Role.PART
    return Role.NAME if field in _NAMES and types == {str} else None


def leaf_types(annotation: object) -> set[object]:
    """The types that are left of an annotation without its tuples, unions and None."""
    origin, args = get_origin(annotation), get_args(annotation)
    if origin is Literal:
        return {Literal}
    if origin is None:
        return {annotation} - {NoneType, Ellipsis}
    return {leaf for arg in (args[:1] if origin is Annotated else args) for leaf in leaf_types(arg)}


def is_pydantic_model(leaf: object) -> bool:
    """Whether a type has fields of its own."""
    return isinstance(leaf, type) and issubclass(leaf, BaseModel)
