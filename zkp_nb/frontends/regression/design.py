"""What a model is fitted to, and how the arguments of a library become its columns."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.numpy.arrays import as_array
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.symbolic import refusal

UNCORRECTED: Final[tuple[op.Correction, ...]] = ("terms", "levels", "clusters")


def numbers_of(data: Table) -> list[Col]:
    """Its columns, with flags as 0 and 1."""
    return [*map(c.number, data.cols)]


@dataclass(frozen=True, eq=False)
class Design:
    """The operands of `op.Regress`, as columns over the rows of `data`.

    Attributes:
        labels: of the features.
        features_of, factors_of: the same columns for other data.
        omits_terms: the library also reports the intercept and the levels of `factors`.
        runs: labels of numeric terms that follow one another in the library's table, whatever the levels are.
        redundant: further factors, which are constant within the levels of one of `factors`.
    """

    data: Table
    target: Col
    features: Sequence[Col]
    labels: Sequence[object]
    features_of: Callable[[Table], Iterable[Col]] = numbers_of
    family: op.Family = "linear"
    weight: Col | None = None
    offset: Col | None = None
    instruments: Sequence[Col] = ()
    endogenous: Sequence[int] = ()
    factors: Sequence[Col] = ()
    factors_of: Callable[[Table], Sequence[Col]] = lambda _: ()
    has_formula: bool = False
    omits_terms: bool = False
    redundant: Sequence[Col] = ()
    runs: Sequence[Sequence[str]] = ()

    @property
    def operands(self) -> list[Col]:
        optional = filter(None, (self.weight, self.offset))
        return [self.target, *self.features, *optional, *self.instruments, *self.factors]

    @property
    def is_complete(self) -> Col:
        """Whether a row has no missing value."""
        return c.logic("and", map(c.not_null, self.operands))

    @property
    def complete(self) -> Table:
        """The rows without a missing value."""
        return self.data.kept(self.is_complete)

    @property
    def has_constant(self) -> bool:
        """Whether one of the features is known to be 1."""
        return any(map(is_one, self.features))

    def with_instruments(self, endogenous: Sequence[int], instruments: Sequence[Col]) -> Design:
        """Two-stage least squares, given the excluded instruments."""
        if len(instruments) < len(endogenous) or (instruments and not endogenous):
            raise Unsupported("Instruments need an endogenous term, and each such term needs an instrument.")
        return replace(self, endogenous=endogenous, instruments=instruments)

    def require(self, condition: Col) -> Design:
        """The same design, with a condition on every row."""
        return replace(self, target=c.require(condition, self.target))


@dataclass(frozen=True, eq=False)
class Inference:
    """How errors and tests are computed. All fields but `use_t` are those of `op.Regress`."""

    covariance: op.Covariance = "classical"
    cluster: Col | None = None
    uncorrected: Sequence[op.Correction] = ()
    tests_by_rows: bool = False
    use_t: bool = False


def is_one(col: Col) -> bool:
    """Whether it is the constant 1. Under tracking, that may have been committed as a column."""
    return col.expr == c.constant(1).expr or (not c.is_general() and col.values() == [1])


def require_positive(col: Col) -> Col:
    """Weights or exposures. A plan would skip a row that the library fails on."""
    return c.require(c.negated(arithmetic.compare("<=", replace(col, masked=False), c.constant(0))), col)


def table_of(values: object) -> Table:
    """An argument that must be a frame, a series or an array."""
    if not isinstance(values, Table):
        raise refusal(values, "A regression is supported only for columns of committed tables.")
    return values


def align(data: Table, values: object) -> Table:
    """An argument over the rows of `data`. The libraries pair rows by position, whatever their labels."""
    table = table_of(values)
    is_in_order = data.has_index_of(table) and data.rows.order == table.rows.order
    aligned = data.brought(table if is_in_order or not c.is_general() else as_array(table))
    return aligned.but(columns=table.columns)


def column_of(data: Table, values: object) -> Col:
    """As `align`, for one column."""
    if len(table_of(values).cols) != 1:
        raise Unsupported("A regression is supported for one target, weight, offset and cluster key.")
    return align(data, values).col


def cluster_key(design: Design, values: object) -> Col:
    """The clusters, for a library that needs exactly one key for each row that it keeps."""
    key = column_of(design.data, values)
    return c.require(c.computed("=", "bool", design.is_complete, c.not_null(key)), key)
