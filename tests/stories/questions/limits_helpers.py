"""What test_limits.py shares with other tests."""

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal

PAY = Column(name="pay")
SCAN = op.Scan(table="staff")


def number(value):
    return Literal(type="number", value=str(value))


def filtered(predicate):
    return op.Filter(input=SCAN, predicate=predicate)
