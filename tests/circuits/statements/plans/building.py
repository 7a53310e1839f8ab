"""Short ways to write plans."""

from __future__ import annotations

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call

K, X, J, Y, S, P, Q, M = (Column(name=name) for name in "kxjyspqm")
T, U = op.Scan(table="t", position="p"), op.Scan(table="u", position="q")


def number(value):
    return Literal(type="number", value=str(value))


def string(value):
    return Literal(type="string", value=value)


def named(*columns, **computed):
    pairs = {each.name: each for each in columns} | computed
    return tuple(op.Named(name=name, expr=each) for name, each in pairs.items())


def select(plan, *columns, **computed):
    return op.Project(input=plan, columns=named(*columns, **computed))


def where(plan, function, *args):
    return op.Filter(input=plan, predicate=call(function, *args))


def by(*exprs, **options):
    return tuple(op.SortKey(expr=each, **options) for each in exprs)


def ordered(plan, *exprs, **options):
    return op.Sort(input=plan, keys=by(*exprs), **options)


def measure(function, arg=None, name="m", **options):
    return op.Measure(name=name, function=function, arg=arg, **options)


def grouped(plan, keys, *measures):
    return op.Aggregate(input=plan, keys=named(*keys), measures=measures)


def window(plan, partition, *measures):
    return op.Window(input=plan, partition=tuple(partition), measures=measures)


def joined(left, right, on, how="inner"):
    return op.Join(how=how, left=left, right=right, on=on)
