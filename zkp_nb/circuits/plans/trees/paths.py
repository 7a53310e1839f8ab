"""Proves the leaf that each row reaches in each tree, at a cost of one row of a witness table for each step."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from functools import cache, partial
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.circuit import Space
from zkp_nb.circuits.plans.constraints import Nonnegative, Side
from zkp_nb.circuits.plans.floats.gadgets import signed_range_check
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.leaks import size_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import Term, lift
from zkp_nb.circuits.plans.trees import layout
from zkp_nb.circuits.plans.trees.cells import Cells
from zkp_nb.circuits.plans.trees.model import Model, space_for
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.srs import MAX_ROWS
from zkp_nb.util.arrays import np

_STEPS: Final = [*(size for size in layout.SIZES if 100 <= size < MAX_ROWS), MAX_ROWS]


class Walks(NamedTuple):
    """One row for each tree and row of the input. The prover lists them tree by tree.

    Attributes:
        tree, row: witness columns. The caller must prove that they hold each pair once.
        values: of the leaf, as signed integers of 64 bits.
    """

    rows: Rows
    tree: Term
    row: Term
    values: list[Term]


class _Paths(NamedTuple):
    """The prover's paths: the leaf of each walk, and the walk, node and direction of each step."""

    leaves: Places
    walks: Places
    nodes: Places
    rights: Integers


def _feature_codes(cells: Cells, *, goes_right: bool) -> Integers:
    """The codes for splits that send nulls left, and then those for splits that send them right."""
    terms = (cells.code(goes_right=goes_right, missing_right=side) for side in (False, True))
    return np.concatenate([cells.rows.values(term) for term in terms])


def _trace_paths(model: Model, cells: Cells, count: int) -> _Paths:
    feature, threshold, child = map(model.rows.values, (model.feature, model.threshold, model.child))
    low, high = _feature_codes(cells, goes_right=True), _feature_codes(cells, goes_right=False)
    if not (layout.LEAF <= feature.min() <= feature.max() < len(low) // count):
        raise StatementFalse("A split of the model reads a feature that does not exist.")
    walks = np.arange(model.forest.rounds * model.forest.groups * count)
    leaves = layout.first_root_row(model.forest) + walks // count
    steps: list[tuple[Places, Places, Integers]] = [(walks[:0], walks[:0], np.zeros(0, np.bool_))]
    total = 0
    while len(walks := walks[feature[leaves[walks]] != layout.LEAF]):
        nodes = leaves[walks]
        places = feature[nodes] * count + walks % count
        rights = low[places] > threshold[nodes]
        if (rights != (high[places] > threshold[nodes])).any():
            raise Unsupported(
                "A calculated feature is within its rounding error of a threshold of the model.",
                todo="Put the features in a frame of their own before you predict.",
            )
        leaves[walks] = children = child[nodes] + rights
        steps.append((walks, nodes, rights))
        if len(steps) > len(feature) or children.min() < 0 or children.max() >= len(feature):
            raise StatementFalse("A path through the model does not end in a leaf.")
        if (total := total + len(walks)) > MAX_ROWS:
            space_for(model.rows.circuit, total)
    return _Paths(leaves, *map(np.concatenate, zip(*steps, strict=True)))


def _int64_witness(space: Space, cells: Callable[[], Integers]) -> Term:
    """A witness column that is only folded into keys, so its interval is nominal."""
    return space.word(0, 0, cells)


def _table_side(rows: Rows, key: Sequence[Term], counts: Callable[[], Integers]) -> Side:
    """The right side of a lookup."""
    return rows.side(key, [_int64_witness(rows.space, counts)])


def walk_trees(model: Model, cells: Cells, count: int, features: int) -> Walks:
    """Proves the path from root to leaf of each of `count` rows in each tree.

    A step takes a token `(tree, row, node)` and gives one for a child. A walk gives the token of its root and takes
    that of a leaf. A node and a row have one next node and a leaf has none, so the tokens balance only if each walk
    ends where its root leads. Other steps can only form cycles, and the prover pads the table with such steps.
    """
    circuit, nodes = model.rows.circuit, model.rows
    walks = Rows(space_for(circuit, model.forest.rounds * model.forest.groups * count))
    traced = cache(partial(_trace_paths, model, cells, count))
    reveals = size_leak("the number of steps on all paths through the trees is {range}", _STEPS)
    size = _STEPS[circuit.choose(len(_STEPS), lambda: bisect_left(_STEPS, len(traced().nodes)), reveals)]
    steps = Rows(circuit.space(size))

    @cache
    def paths() -> _Paths:
        """Padded with steps at the table's last node, which leads to itself."""
        leaves, *columns = traced()
        padding = 0, size - len(columns[0])
        last = [nodes.values(term)[-1] for term in (model.feature, model.threshold, model.child)]
        if padding[1] and last != [0, layout.MISSING, nodes.count - 1]:
            raise StatementFalse("The last node of the model does not lead to itself.")
        filled = zip(columns, (0, nodes.count - 1, False), strict=True)
        return _Paths(leaves, *(np.pad(column, padding, constant_values=fill) for column, fill in filled))

    def step_cells(term: Term) -> Integers:
        return np.asarray(nodes.values(term)[paths().nodes])

    def leaf_cells(term: Term) -> Integers:
        return np.asarray(nodes.values(term)[paths().leaves])

    @cache
    def places() -> Places:
        """Of each step's code among those for going left, followed by those for going right."""
        going_left: Places = step_cells(model.feature) * count + paths().walks % count
        return np.asarray(going_left + 2 * cells.rows.count * paths().rights)

    def codes() -> Integers:
        both_sides = np.concatenate([_feature_codes(cells, goes_right=side) for side in (False, True)])
        return np.asarray(both_sides[places()])

    tree = _int64_witness(steps.space, lambda: paths().walks // count)
    row = _int64_witness(steps.space, lambda: paths().walks % count)
    node = _int64_witness(steps.space, lambda: paths().nodes)
    split = [model.feature, model.threshold, model.child]
    feature, threshold, child = (_int64_witness(steps.space, partial(step_cells, term)) for term in split)
    code, right = _int64_witness(steps.space, codes), steps.space.bit(lambda: paths().rights)
    circuit.add(Nonnegative(size, steps.live, code - threshold - 1 + (1 - right) * 2**64, 64, exact=True))
    uses = _table_side(
        nodes, [nodes.space.index, *split], lambda: np.bincount(paths().nodes, None, nodes.count)
    )
    circuit.balance([steps.side([node, feature, threshold, child])], [uses])
    _look_up_codes(steps, [row, feature, code], right, cells, features, places)

    own_tree = _int64_witness(walks.space, lambda: np.arange(walks.count) // count)
    own_row = _int64_witness(walks.space, lambda: np.arange(walks.count) % count)
    leaf = _int64_witness(walks.space, lambda: paths().leaves)
    values = [_int64_witness(walks.space, partial(leaf_cells, term)) for term in model.values]
    key = [nodes.space.index, model.feature, *model.values]
    ends = _table_side(nodes, key, lambda: np.bincount(paths().leaves, None, nodes.count))
    circuit.balance([walks.side([leaf, lift(layout.LEAF), *values])], [ends])
    root = own_tree + layout.first_root_row(model.forest)
    circuit.balance(
        [walks.side([own_tree, own_row, root]), steps.side([tree, row, child + right])],
        [walks.side([own_tree, own_row, leaf]), steps.side([tree, row, node])],
    )
    return Walks(walks, own_tree, own_row, [signed_range_check(walks, value, 64) for value in values])


def _look_up_codes(
    steps: Rows, key: Sequence[Term], right: Term, cells: Cells, features: int, places: Callable[[], Places]
) -> None:
    """Requires `(row, feature, code)` of each step to be a cell. Adding `features` to a feature sends nulls right."""
    is_exact = cells.low == cells.high

    @cache
    def counts() -> Integers:
        uses = np.bincount(places(), None, 4 * cells.rows.count).reshape(2, 2, -1)
        return uses.sum(axis=0, keepdims=True) if is_exact else uses

    def side_for(goes_right: int, missing_right: int) -> Side:
        code = cells.code(goes_right=bool(goes_right), missing_right=bool(missing_right))
        own = [cells.row, cells.feature + features * missing_right, code]
        return _table_side(
            cells.rows,
            own if is_exact else [*own, lift(goes_right)],
            lambda: counts()[goes_right, missing_right],
        )

    sides = [side_for(direction, side) for direction in range(1 if is_exact else 2) for side in (0, 1)]
    steps.circuit.balance([steps.side(key if is_exact else [*key, right])], sides)
