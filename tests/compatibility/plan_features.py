"""The features of the plan lowering that need a pin, and which of them a statement uses."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import wraps
from itertools import product
from pkgutil import resolve_name
from typing import get_args
from unittest.mock import patch

from zkp_nb.circuits.plans import calls, functions, gates, joins, lowering, moments, quantizing, times
from zkp_nb.circuits.plans.aggregates import RANKS
from zkp_nb.circuits.plans.circuit import WIDTHS, Scans
from zkp_nb.circuits.plans.floats import functions as floats
from zkp_nb.circuits.plans.floats.leeway import Decision
from zkp_nb.circuits.plans.scans import groups, tabulation
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.plans.strings import acceptors, mixed
from zkp_nb.circuits.plans.strings import functions as strings
from zkp_nb.circuits.plans.strings.memory import Memory
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.shuffles import shuffles_of
from zkp_nb.formats.plan.tie_breaks import without_tie_breaks

_DISPATCH = (
    ("function", calls.FUNCTIONS),
    ("function", functions.FUNCTIONS),
    ("function", strings.FUNCTIONS),
    ("function", mixed.FUNCTIONS),
    ("function", quantizing.FUNCTIONS),
    ("float overload", floats.OVERLOADS),
)

_RECIPE_FIELDS = ("skip", "choice", "test", "folds")

_STATEMENT_FIELDS = ("rounded", "withholds_choices", "strict", "published_order", "sums_shuffles", "shares")
_FLOAT_FIELDS = ("floating", "tolerances", "compact", "tie_margin")

_GADGETS = {
    "conditions": ("conditions:Separation", "_filter"),
    "nearest floats": ("strict.cells", "_require_nearest_float"),
    "short decimals": ("strict.cells", "_require_short_decimal"),
    "fixed tolerance": ("strict.cells", "_require_tolerance"),
    "leading digits": ("strict.cells", "_require_leading_digits"),
    "wide products": ("strict.fractions", "_narrow"),
    "fractions beside infinities": ("strict.fractions", "_apply_beside_infinities"),
    "keys of fractions": ("strict.keys", "Order"),
    "keys of approximations": ("strict.keys", "_representatives"),
    "mixed encodings": ("strings.encodings", "to_hashed"),
    "output groups": ("scans.output_groups:OutputGroups", "group"),
    "quantiles by counting": ("scans.quantiles", "neighbouring_values"),
    "two factors": ("regression.effects:Effects", "_require_connected"),
    "moments": ("regression.design:Design", "__init__"),
}
"""Circuits that no dispatch table lists: their owner in `zkp_nb.circuits.plans`, and what it calls for them."""

_LEAN_GADGETS = {
    "counted rows": ("placement", "count_before"),
    "ordered balances": ("circuit:Circuit", "ordered_balance"),
    "steps to the next row": ("ordering", "next_row_terms"),
    "parts of a shuffle": ("lean_filters", "has_place_in"),
    "first rows": ("lean_filters", "is_first_of_key"),
    "first rows in place of a window": ("first_rows", "Nonnegative"),
    "ascending keys": ("ascending_keys", "next_row_terms"),
    "keys that are looked up": ("joins:Equijoin", "_note_looked_up_columns"),
    "output columns in place of copies": ("spare_columns", "_constraint_with"),
    "one-hot flags": ("one_hot", "_rewrite_if_chosen"),
    "products of sign bits": ("sign_bits", "_multiply_forms"),
    "intermediate strings": ("strings.scratch:ScratchTable", "read"),
    "comparisons by automaton": ("strings.nested", "equals_constant"),
}

LEAN_FEATURES = {*_LEAN_GADGETS, "inlines", "sums_shuffles"}
"""Those that need a pin of version 5."""


def _options(model: type, field: str) -> tuple[str, ...]:
    return get_args(model.model_fields[field].annotation)


def required() -> set[str]:
    """The features of version 4 of `plan`, read from the dispatch tables and types of the installed code."""
    measures = [name for name in _options(op.Measure, "function") if name not in op.PAIRED]
    aggregates = [name for name in measures if name not in (*RANKS, "lag")]
    distinct = [f"{name} distinct" for name in aggregates if name not in ("first", "last")]
    encodings = [memory.__name__ for memory in Memory.__subclasses__()]
    return {
        *(f"{group} {name}" for group, table in _DISPATCH for name in table),
        *(f"time arithmetic {' '.join(key)}" for key in times._RESULTS),
        *(f"function {name} with {encoding}" for name, encoding in product(strings.FUNCTIONS, encodings)),
        *(f"operator {_options(operator, 'op')[0]}" for operator in get_args(get_args(op.Plan)[0])),
        *(f"{place} {name}" for place in ("aggregate", "window", "frame") for name in aggregates + distinct),
        *(f"aggregate {name}" for name in op.PAIRED),
        *(f"matrix {name}" for name in op.PAIRED),
        *(f"regress {name}" for name in (*_options(op.Regress, "family"), *get_args(op.Covariance))),
        *(f"regress {name}" for name in op.Regress.model_fields),
        *(f"estimate {name}" for names in _options(op.Estimate, "quantity") for name in get_args(names)),
        *(f"uncorrected {name}" for name in get_args(op.Correction)),
        *(f"shuffle {name}" for name in ("RandomState", "default_rng", "unshuffled", *_RECIPE_FIELDS)),
        *("gates", "padding", "long strings", "tie breaks", *_GADGETS),
        *(f"scans {name}" for name in get_args(Scans)),
        *(f"space of {bound} groups" for bound in groups.BOUNDS),
        *(f"table of {size} combinations" for size in tabulation.SIZES),
        *(f"window {name}" for name in measures),
        *(
            f"{how} join by {strategy.name}"
            for how in _options(op.Join, "how")
            for strategy in joins.Strategy
        ),
        *(f"width {width}" for width in WIDTHS),
        *(f"open {decision}" for decision in get_args(Decision)),
        *("limit", "offset", *_STATEMENT_FIELDS, *_FLOAT_FIELDS),
    } - {
        "function checked",  # Conditions replace it before the lowering.
        # These read no string.
        *(f"function {name} with PackedMemory" for name in ("to_string", "format_number", "format_float")),
        *("function float_units", "function within_error"),  # Only for partitions: see the receipts of v5.
    }


@contextmanager
def recording(statement: PlanStatement) -> Iterator[set[str]]:
    """The features that the statement uses, if it is lowered inside the block."""
    used, strategies, encodings = _stated(statement), set(), set()

    def spy(function, found, describe):
        @wraps(function)
        def recorded(*args, **options):
            found.add(describe(*args))
            return function(*args, **options)

        return recorded

    def arithmetic(_, name, args):
        return f"time arithmetic {' '.join([name, *(arg.kind for arg in args)])}"

    with ExitStack() as stack:
        for group, table in _DISPATCH:
            spies = {
                name: spy(function, used, lambda *_, label=f"{group} {name}": label)
                for name, function in table.items()
            }
            stack.enter_context(patch.dict(table, spies))
        for owner, name, found, describe in (
            (times, "arithmetic", used, arithmetic),
            (gates._Gates, "__init__", used, lambda *_: "gates"),
            (lowering, "present_rows", used, lambda *_: "padding"),
            (acceptors, "walk_words", used, lambda *_: "long strings"),
            (moments.Matrix, "relation", used, lambda matrix, _: f"matrix {matrix.function}"),
            (groups.SmallGroups, "_place_heads", used, lambda self, _: f"space of {self._count} groups"),
            (tabulation, "_Table", used, lambda _, table, *__: f"table of {table.rows} combinations"),
            *(
                (resolve_name(f"zkp_nb.circuits.plans.{owner}"), name, used, lambda *_, label=label: label)
                for label, (owner, name) in (_GADGETS | _LEAN_GADGETS).items()
            ),
            (joins.Equijoin, "partner", strategies, lambda _, strategy, terms: strategy.name),
            (joins.Equijoin, "count_partners", strategies, lambda _: "PAIRS"),
            *(
                (memory, "close", encodings, lambda self, _: type(self).__name__)
                for memory in Memory.__subclasses__()
            ),
        ):
            stack.enter_context(patch.object(owner, name, spy(getattr(owner, name), found, describe)))
        yield used
    # A test of packed strings may need no memory.
    encodings = encodings or {"PackedMemory"}
    hows = {operator.how for operator in op.operators_of(statement.plan) if isinstance(operator, op.Join)}
    used |= {f"{how} join by {strategy}" for how, strategy in product(hows, strategies)}
    used |= {
        f"function {name} with {encoding}"
        for name, encoding in product(strings.FUNCTIONS, encodings)
        if f"function {name}" in used
    }


def _stated(statement: PlanStatement) -> set[str]:
    used = {f"width {statement.width}", f"scans {statement.scans}"}
    if without_tie_breaks(statement.plan) != statement.plan:
        used.add("tie breaks")
    used |= {name for name in (*_STATEMENT_FIELDS, "inlines") if getattr(statement, name)}
    for shuffle in shuffles_of(statement.plan):
        used.add(f"shuffle {shuffle.generator}")
        used |= {f"shuffle {name}" for name in _RECIPE_FIELDS if getattr(shuffle, name)}
    if terms := statement.floats:
        used |= {name for name in _FLOAT_FIELDS if getattr(terms, name)}
        used |= {f"open {decision}" for decision, _ in terms.margins}
    for operator in op.operators_of(statement.plan):
        used |= {
            f"operator {operator.op}",
            *(name for name in ("limit", "offset") if getattr(operator, name, 0)),
        }
        if isinstance(operator, op.Regress):
            used |= {f"regress {operator.family}", f"regress {operator.covariance}"}
            used |= {f"regress {name}" for name, value in operator if value}
            used |= {f"estimate {output.quantity}" for output in operator.outputs}
            used |= {f"uncorrected {name}" for name in operator.uncorrected}
        for measure in getattr(operator, "measures", ()):
            place = operator.op if measure.frame == (None, None) else "frame"
            used.add(f"{place} {measure.function}{' distinct' * measure.distinct}")
    return used
