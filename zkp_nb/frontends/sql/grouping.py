"""ROLLUP, CUBE and GROUPING SETS, as the union of one aggregate for each set of keys."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import chain, combinations, islice, product
from typing import Final, TypeAlias

from sqlglot import exp

from zkp_nb.formats.plan.expressions import NULL, Column, Expr, Unsupported
from zkp_nb.formats.plan.operators import Aggregate, Named, Plan, Project, Union
from zkp_nb.frontends.building import copies, number
from zkp_nb.frontends.sql.syntax import Syntax, bare, expect, folded, unsupported

MAX_SETS: Final = 64

Keys: TypeAlias = tuple[Expr, ...]


def grouping_sets(items: Iterable[Syntax], key: Callable[[Syntax], Expr]) -> list[Keys]:
    """The sets of keys that the items of GROUP BY stand for. A set that is listed twice gives its rows twice."""
    spellings: set[tuple[Expr, str]] = set()

    def noted(item: Syntax) -> Expr:
        spellings.add((expr := key(item), folded(item.sql().replace('"', ""))))
        return expr

    sets = _merged(product(*(_sets(item, noted) for item in items)))
    if len(sets) > 1 and len(spellings) > len({*chain(*sets)}):
        # DuckDB takes them for two keys.
        raise unsupported("a key of grouping sets that is written in two ways")
    return sets


def _sets(item: Syntax, key: Callable[[Syntax], Expr]) -> list[Keys]:
    kind = type(item)
    if kind not in (exp.GroupingSets, exp.Rollup, exp.Cube):
        return [_keys(item, key)]
    if not (parts := expect(item, kind, "expressions").expressions):
        raise unsupported("WITH ROLLUP or WITH CUBE")
    if kind is exp.GroupingSets:
        return [keys for part in parts for keys in _sets(part, key)]
    listed, sizes = [_keys(part, key) for part in parts], range(len(parts), -1, -1)
    if kind is exp.Rollup:
        return _merged(listed[:size] for size in sizes)
    return _merged(subset for size in sizes for subset in combinations(listed, size))


def _keys(item: Syntax, key: Callable[[Syntax], Expr]) -> Keys:
    if type(bare(item)) is exp.Tuple:
        return tuple(
            chain(*(_keys(part, key) for part in expect(bare(item), exp.Tuple, "expressions").expressions))
        )
    return (key(bare(item)),)


def _merged(choices: Iterable[Iterable[Keys]]) -> list[Keys]:
    sets = [tuple(dict.fromkeys(chain(*parts))) for parts in islice(choices, MAX_SETS + 1)]
    if len(sets) > MAX_SETS:
        raise unsupported(f"more than {MAX_SETS} grouping sets")
    return sets


def of_sets(whole: Aggregate, sets: Sequence[Keys], groupings: Mapping[Keys, str]) -> Plan:
    """The aggregate for each of these sets of its keys. The other keys are null.

    Args:
        groupings: the column for each call of GROUPING, by its arguments.
    """
    if not {*chain(*groupings)} <= {key.expr for key in whole.keys}:
        raise Unsupported("The query calls GROUPING with an argument that is no key of GROUP BY.")

    def part(keys: Keys) -> Plan:
        rows = whole.model_copy(update={"keys": tuple(key for key in whole.keys if key.expr in keys)})
        shown = (
            Named(name=key.name, expr=Column(name=key.name) if key.expr in keys else NULL)
            for key in whole.keys
        )
        bits = (
            Named(
                name=name, expr=number(sum((arg not in keys) << at for at, arg in enumerate(reversed(args))))
            )
            for args, name in groupings.items()
        )
        return Project(
            input=rows, columns=(*shown, *copies(measure.name for measure in whole.measures), *bits)
        )

    return Union(inputs=tuple(map(part, sets))) if len(sets) > 1 else part(sets[0])
