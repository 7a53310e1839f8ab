"""Formulas as designs. The library's own parser decides the coding; it sees the levels of factors, and no rows."""

from __future__ import annotations

import ast
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial, reduce
from itertools import groupby, product
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.formats.plan.expressions import Literal, Unsupported
from zkp_nb.formats.plan.operators import MAX_TERMS
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.regression.design import Design
from zkp_nb.frontends.regression.levels import contrast_column, estimate_size, find_nesting, list_levels
from zkp_nb.frontends.symbolic import CONTEXT, refusal

Levels: TypeAlias = Mapping[str, Sequence[object]]
"""Those of each categorical factor, by its code."""

Feature: TypeAlias = dict[str, Sequence[float] | None]
"""The factors whose product is a column, by their code. A categorical one has a weight for each level."""

TOO_MANY_TERMS: Final = (
    f"A regression may have at most {MAX_TERMS} terms. Only least squares can absorb two factors with more levels, "
    "if they are in no interaction and the errors are not HC2 or HC3."
)
ABSORBED: Final = (0, 1)
"""Stands for the levels of an absorbed factor. The coding of the other terms does not depend on them."""

_MAX_ABSORBED: Final = 2
_FEW_TERMS: Final = 20
"""Under tracking, a design of this size absorbs nothing."""


@dataclass(frozen=True, eq=False)
class Categorical:
    """The result of `C`."""

    data: Table
    contrast: object = None
    levels: Sequence[object] | None = None


class Factor(NamedTuple):
    """A variable of a formula."""

    col: Col
    categorical: Categorical | None


class Terms(ABC):
    """One side of a formula over a frame."""

    def __init__(self, terms: Sequence[Sequence[str]], data: Table) -> None:
        self.terms, self._original = [[*term] for term in terms], data
        self._data = data.but()  # The code may change the frame after the fit.
        self.factors = {code: self.evaluate(code, data) for term in terms for code in term}

    @abstractmethod
    def evaluate(self, code: str, data: Table) -> Factor:
        """One factor."""

    @abstractmethod
    def encode(self, levels: Levels) -> Sequence[tuple[str, Feature]]:
        """The columns of the design matrix, with their labels."""

    def as_target(self) -> Col:
        """Its only column."""
        factors = [*self.factors.values()]
        if len(factors) != 1 or len(self.terms) != 1 or factors[0].categorical:
            raise Unsupported("The left side of a formula must be one column of numbers.")
        return factors[0].col

    def designs(self, target: Col) -> list[Design]:
        """Designs for the same least squares, which absorb two factors, one and none, as far as that is possible."""
        designs, errors = list[Design](), list[Unsupported]()
        for count in reversed(range(len(self._sizes) + 1)):
            try:
                designs.append(self.design(target, [*self._sizes][:count]))
            except Unsupported as error:
                errors.append(error)
        if not designs:
            raise errors[-1]
        is_small = not designs[-1].factors and len(designs[-1].features) <= _FEW_TERMS
        return designs[-1:] if is_small and not CONTEXT.get().spreads else designs

    def design(self, target: Col, absorbed: Sequence[str] = ()) -> Design:
        """The design without the intercept and the columns of some factors, which are given largest first."""
        levels = {
            code: ABSORBED if code in absorbed else self._list_levels(code, factor.categorical)
            for code, factor in self.factors.items()
            if factor.categorical
        }
        encoded = self.encode(levels)
        kept = [(label, feature) for label, feature in encoded if not absorbed or feature.keys() - absorbed]
        if absorbed and len(encoded) - len(kept) <= len(absorbed):
            raise Unsupported("Fixed effects need an intercept.")
        features_of = partial(self._columns, [feature for _, feature in kept], levels)
        labels = [label for label, _ in kept]
        design = Design(self._data, target, [*features_of(self._data)], labels, features_of, has_formula=True)
        design = replace(design, runs=_numeric_runs(encoded))
        # A factor with one level has no column, but its missing values still drop rows.
        for code in sorted(self.factors.keys() - {code for _, feature in encoded for code in feature}):
            design = design.require(c.not_null(self.factors[code].col))
        return self._absorb(design, absorbed) if absorbed else design

    @cached_property
    def _sizes(self) -> dict[str, float]:
        """The factors that can be absorbed, with their numbers of levels, largest first."""
        sizes = {
            code: estimate_size(col, self._original)
            for code, (col, categorical) in self.factors.items()
            if categorical
            and categorical.levels is None
            and col.kind != "bool"
            and not isinstance(col.expr, Literal)
            and [term for term in self.terms if code in term] == [[code]]
        }
        return dict(sorted(sizes.items(), key=lambda item: -item[1]))

    def _list_levels(self, code: str, categorical: Categorical) -> list[object]:
        if categorical.levels is not None:
            return [*categorical.levels]
        if CONTEXT.get().spreads and self._sizes.get(code, 0) > MAX_TERMS:
            raise Unsupported(TOO_MANY_TERMS)
        if len(levels := list_levels(self.factors[code].col, self._original)) > MAX_TERMS:
            raise Unsupported(TOO_MANY_TERMS)
        return levels

    def _absorb(self, design: Design, absorbed: Sequence[str]) -> Design:
        """A factor that is constant within a larger one, as states are within towns, adds nothing to the model."""
        crossed = list[str]()
        for code in absorbed:
            col = self.factors[code].col
            for larger in crossed:
                is_nested, holds = find_nesting(
                    self.factors[larger].col, col, self._data.rows, is_likely=False
                )
                if is_nested:
                    design = replace(design, redundant=[*design.redundant, col])
                    design = design.require(holds).require(c.not_null(col))
                    break
            else:
                crossed.append(code)
            if len(crossed) > _MAX_ABSORBED:
                raise Unsupported(TOO_MANY_TERMS)

        def factors_of(data: Table) -> list[Col]:
            return [self._factor(code, data).col for code in self.factors if code in crossed]

        return replace(design, factors=factors_of(self._data), factors_of=factors_of, omits_terms=True)

    def _factor(self, code: str, data: Table) -> Factor:
        return self.factors[code] if data is self._data else self.evaluate(code, data)

    def _columns(self, features: Sequence[Feature], levels: Levels, data: Table) -> Iterator[Col]:
        def column(code: str, weights: Sequence[float] | None) -> Col:
            col, categorical = self._factor(code, data)
            if weights is None:
                return c.number(col)
            if (categorical and categorical.levels is not None) or data is not self._data:
                col = c.require(arithmetic.is_in(col, [*levels[code], None]), col)
            return contrast_column(col, levels[code], weights)

        for feature in features:
            cols = [column(code, weights) for code, weights in feature.items()]
            yield reduce(arithmetic.multiply, cols) if cols else c.constant(1)


def _numeric_runs(encoded: Sequence[tuple[str, Feature]]) -> list[list[str]]:
    def is_numeric(term: tuple[str, Feature]) -> bool:
        return bool(term[1]) and all(weights is None for weights in term[1].values())

    return [[label for label, _ in terms] for is_run, terms in groupby(encoded, is_numeric) if is_run]


def interactions(contrasts: Mapping[str, Sequence[Sequence[float] | None]]) -> Iterator[Feature]:
    """The products of one column of each factor. The first factor varies fastest."""
    for weights in product(*reversed([*contrasts.values()])):
        yield dict(zip(contrasts, reversed(weights), strict=True))


def formula_data(formula: object, data: object) -> DataFrame:
    """Checks the arguments of `from_formula`."""
    if not isinstance(formula, str):
        raise refusal(formula, "A formula must be a string.")
    if not isinstance(data, DataFrame):
        raise refusal(data, "The data of a formula must be a committed pandas frame.")
    return data


def evaluate_factor(
    code: str, data: Table, functions: Mapping[str, object], numeric: Sequence[str]
) -> Factor:
    """Interprets a factor like any other code, with the columns as variables. Kinds not in `numeric` are categories."""
    tree = ast.parse(code, mode="eval").body
    names = {node.id for node in ast.walk(tree) if isinstance(node, ast.Name)}
    variables = {"I": lambda value: value, "Q": lambda name: data[name], **functions}
    value = CONTEXT.get().evaluate(
        tree, variables | {name: data[name] for name in names if name in data.columns}
    )
    column = value.data if isinstance(value, Categorical) else value
    if not isinstance(column, Table) or len(column.cols) != 1:
        raise refusal(column, "Each factor of a formula must be one column of a committed table.")
    col = data.column_from(column)
    if isinstance(value, Categorical):
        return Factor(col, value)
    return Factor(col, Categorical(column) if is_categorical(col, numeric) else None)


def is_categorical(col: Col, numeric: Sequence[str] = c.NUMERIC) -> bool:
    """Whether a library makes dummies of a column without being asked to."""
    return col.kind not in numeric or col.categories is not None or col.domain is not None
