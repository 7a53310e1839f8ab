"""Shares: how the bounds of a split or a sample follow from the number of rows (specification, plans: shares).

A plan holds only counts. With `test_size=0.25` and 5,060 rows, the test part is `shuffled(...) < 1265`. The share
`ceil 0.25` says that this bound is no choice of the author's, so the same code on other data can be recognised.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import partial
from math import ceil, floor
from typing import Final, NamedTuple

from zkp_nb.formats.plan.expressions import (
    Call,
    Column,
    Expr,
    Literal,
    Node,
    Unsupported,
    call,
    distinct_nodes,
    rewrite,
)
from zkp_nb.formats.plan.operators import Measure, Plan, Scan, Schemas, tables_of
from zkp_nb.formats.plan.shuffles import Shuffle

ALL: Final = "all"

_COUNT: Final = "(?:0|[1-9][0-9]{0,9})"
_TERM: Final = (
    rf"(?:all|{_COUNT}|(?:ceil|floor|round) [01]\.[0-9]{{1,20}}|fold {_COUNT} of [1-9][0-9]{{0,9}})"
)
_FORMULA: Final = re.compile(rf"{_TERM}(?: [+-] {_TERM}){{0,3}}")
ROUNDINGS: Final[Mapping[str, Callable[[float], int]]] = {"ceil": ceil, "floor": floor, "round": round}


class Share(NamedTuple):
    """A bound as a formula of the row count of a table, which is given by its place in `tables_of(plan)`."""

    table: int
    formula: str


def bound_of(formula: str, rows: int) -> int:
    """The value of a formula for a table of so many rows. Raises `Unsupported` if it is malformed."""
    if not _FORMULA.fullmatch(formula):
        raise Unsupported("The share of a split is malformed.")
    parts = re.split(" ([+-]) ", formula)
    bound = 0
    for sign, term in zip(["+", *parts[1::2]], parts[::2], strict=True):
        size = _size_of(term, rows)
        bound += size if sign == "+" else -size
    return bound


def _size_of(term: str, rows: int) -> int:
    match term.split():
        case ["all"]:
            return rows
        case ["fold", before, "of", folds]:
            size, larger = divmod(rows, int(folds))
            return int(before) * size + min(int(before), larger)
        case [rounding, fraction]:
            return ROUNDINGS[rounding](float(fraction) * rows)  # In float64, as the libraries do.
    return int(term)


def share_notes(shares: Sequence[Share]) -> list[str]:
    """The clause of a sentence that names the fractions and folds of some shares."""
    formulas = " ".join(share.formula for share in shares)
    sizes = [f"the fraction {fraction}" for fraction in re.findall(r"[01]\.[0-9]+", formulas)]
    sizes += [f"{folds} folds" for folds in re.findall("of ([0-9]+)", formulas)]
    return [f"its size follows from {' and '.join(dict.fromkeys(sizes))}"] if sizes else []


def fitting_shares(
    formulas: Iterable[tuple[int, str]], plan: Plan, schemas: Schemas, row_counts: Sequence[int]
) -> tuple[Share, ...]:
    """The shares that give a bound of the plan, for its prover.

    Args:
        formulas: each with the number of rows that the code drew from.
        row_counts: of the plan's tables, in the order of `tables_of(plan)`.
    """
    bounds = _place_bounds(plan, schemas)
    shares: dict[int, Share] = {}
    for rows, formula in sorted(formulas):
        if rows in row_counts and (bound := bound_of(formula, rows)) in bounds:
            shares.setdefault(bound, Share(row_counts.index(rows), formula))
    return tuple(shares[bound] for bound in sorted(shares))


def check_shares(shares: Sequence[Share], plan: Plan, schemas: Schemas, row_counts: Sequence[int]) -> None:
    """Raises `Unsupported` unless the shares give bounds of the plan, in ascending order."""
    if any(share.table not in range(len(row_counts)) for share in shares):
        raise Unsupported("The share of a split names no table of its plan.")
    bounds = [bound_of(share.formula, row_counts[share.table]) for share in shares]
    if bounds != sorted(_place_bounds(plan, schemas).intersection(bounds)):
        raise Unsupported("The share of a split does not give the number of its rows.")


def without_counts(plan: Plan, shares: Sequence[Share], schemas: Schemas, row_counts: Sequence[int]) -> Plan:
    """A verified plan, with a string such as "ceil 0.25 of table 0" for each count that follows from the data.

    Those are the bounds that the shares give, the row count of a shuffle of a whole table, and its class sizes. A count
    that the author gave stays. The result is for comparing steps, and cannot be lowered.
    """
    formulas = {
        bound_of(share.formula, row_counts[share.table]): f"{share.formula} of table {share.table}"
        for share in shares
    }
    return rewrite(plan, partial(_without_count, formulas, _numbering_columns(plan, schemas), row_counts))


def _without_count(
    formulas: Mapping[int, str], numberings: set[str], row_counts: Sequence[int], node: Node
) -> Node:
    if not isinstance(node, Call):
        return node
    bound = _place_bound(node, numberings)
    if bound is not None and bound in formulas:
        return call(node.function, node.args[0], Literal(type="string", value=formulas[bound]))
    if node.function != "shuffled" or (shuffle := Shuffle.of(*node.args[1:])).rows not in row_counts:
        return node
    sizes = {**formulas, shuffle.rows: ALL}
    words = [f"{ALL} of table {row_counts.index(shuffle.rows)}", f"seed {shuffle.seed}", shuffle.generator]
    words += [
        f"{name} {getattr(shuffle, name)}" for name in ("draw", "skip", "folds") if getattr(shuffle, name)
    ]
    if shuffle.choice:
        words.append(f"choice {sizes.get(shuffle.choice, shuffle.choice)}")
    if shuffle.test:
        end = shuffle.test + shuffle.train
        words.append(f"test {sizes.get(shuffle.test, shuffle.test)}")
        words.append(f"end {sizes.get(end, end)}")
    return call("shuffled", node.args[0], Literal(type="string", value=", ".join(words)), *node.args[5:])


def _place_bounds(plan: Plan, schemas: Schemas) -> set[int]:
    """The numbers that the plan compares the place of a row with."""
    numberings = _numbering_columns(plan, schemas)
    bounds = (_place_bound(node, numberings) for node in distinct_nodes([plan]) if isinstance(node, Call))
    return {bound for bound in bounds if bound is not None}


def _place_bound(test: Call, numberings: set[str]) -> int | None:
    match test:
        case Call(function="<" | ">=", args=(place, Literal(type="number", value=digits))):
            if re.fullmatch(_COUNT, digits) and _is_place(place, numberings):
                return int(digits)
    return None


def _is_place(expr: Expr, numberings: set[str]) -> bool:
    match expr:
        case Column(name=name) | Call(function="-", args=(Column(name=name), Literal(value="1"))):
            return name in numberings
    return isinstance(expr, Call) and expr.function == "shuffled"


def _numbering_columns(plan: Plan, schemas: Schemas) -> set[str]:
    """The names that mean a row number throughout a plan. No share may stand for a threshold on other values."""
    numberings: set[str] = set()
    others = {name for table in tables_of(plan) for name in schemas[table]}
    for node in distinct_nodes([plan]):
        name = vars(node).get("name")
        if isinstance(node, Scan) and node.position:
            numberings.add(node.position)
        elif isinstance(node, Measure) and node.function == "row_number":
            numberings.add(node.name)
        elif name and not isinstance(node, Column) and vars(node).get("expr") != Column(name=name):
            others.add(name)
    return numberings - others
