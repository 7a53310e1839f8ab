"""The author's numbers are carried from one step's plan to the next."""

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.verification.authors_numbers.plans import authors_part

PAY, FACTOR = Column(name="pay"), Column(name="factor")


def step(table, **columns):
    named = tuple(op.Named(name=name, expr=expr) for name, expr in columns.items())
    return op.Project(input=op.Scan(table=table), columns=named)


def scaled_in_two_steps(factor):
    first = step("staff", pay=PAY, factor=Literal(type="number", value=factor))
    earlier = {"first": authors_part(first, {"staff": ["pay"]})}
    assert list(earlier["first"].columns) == ["factor"]
    return authors_part(step("first", pay=call("*", PAY, FACTOR)), {"first": ["pay", "factor"]}, earlier)


def test_a_constant_of_an_earlier_step_is_judged_by_its_use():
    assert scaled_in_two_steps("1.21").columns["pay"].numbers == ("1.21",)
    assert scaled_in_two_steps("100").columns == {}


def test_a_typed_row_enters_the_summary_of_a_later_step():
    one_row = op.Aggregate(input=op.Scan(table="staff"))
    typed = op.Project(input=one_row, columns=(op.Named(name="pay", expr=Literal(type="null")),))
    stacked = authors_part(op.Union(inputs=(step("staff", pay=PAY), typed)), {"staff": ["pay"]})
    assert stacked.has_typed_rows
    measures = (op.Measure(name="rows", function="count"), op.Measure(name="mean", function="avg", arg=PAY))
    summary = op.Aggregate(input=op.Scan(table="stacked"), measures=measures)
    assert list(authors_part(summary, {"stacked": ["pay"]}, {"stacked": stacked}).columns) == ["rows"]
