"""Notes and conditions in method files."""

import pytest

from zkp_nb import Method
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import MethodSource
from zkp_nb.formats.methods.steps import step_numbers
from zkp_nb.formats.methods.template import CategoryRule, Note, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Column, Literal, call

PAY, HOURS, ZERO = Column(name="pay"), Column(name="hours"), Literal(type="number", value="0")
RATE = call("checked", call(">", HOURS, ZERO), call("/", PAY, HOURS))
STAFF = op.Scan(table="staff")


def select(expr):
    return op.Project(input=STAFF, columns=(op.Named(name="rate", expr=expr),))


PLAN = select(call("case", call(">", PAY, ZERO), RATE, NULL))


def method_of(*notes, plan=PLAN, rules=(), **fields):
    template = Template(plan=plan, categories=rules, notes=notes)
    return Method(name="m", sources={"staff": MethodSource(columns={})}, outputs={"out": template}, **fields)


def note(**fields):
    return Note(**{"step": 2, "name": "rate", "file": "job.py", "line": 7} | fields)


def test_steps_have_their_notes_and_are_followed_by_the_conditions(tmp_path):
    rule = CategoryRule(name="sex", type="string", rows=select(Column(name="sex")), values=("F", "M"))
    method = method_of(note(step=1, name="", file="a b.ipynb", cell=3), note(expr=RATE), rules=(rule,))
    assert method.steps["out"] == [
        '1. Take the rows of staff. ["a b.ipynb", cell 3, line 7]',
        "2. Output rate = CASE WHEN pay > 0 THEN pay / hours END. [rate at job.py:7]",
        "Require that the values of sex in step 1 are exactly 'F', 'M'.",
        "Require that hours > 0 in every row of step 1 where pay > 0. [rate at job.py:7]",
    ]
    template = method.outputs["out"]
    assert step_numbers(template) == {STAFF: 1, rule.rows: 1, PLAN: 2}
    assert template.with_sources({"staff": "people"}).notes == template.notes
    assert Method.read(method.save(tmp_path / "m.method")).outputs == method.outputs


def test_the_id_covers_the_version_and_the_notes():
    methods = method_of(version=1), method_of(), method_of(note()), method_of(note(line=8))
    assert len({method.id for method in methods}) == 4


def test_version_1_spells_out_its_checks_and_has_no_notes():
    assert "error('failed check')" in method_of(version=1).steps["out"][-1]
    with pytest.raises(MethodError, match="no notes"):
        method_of(note(), version=1)


@pytest.mark.parametrize(
    "fields", [{"step": 3}, {"step": 1, "expr": RATE}, {"name": "a\nb"}, {"file": "\x1b"}]
)
def test_a_misplaced_or_unprintable_note_is_refused(fields):
    with pytest.raises(MethodError, match="note"):
        method_of(note(**fields))


@pytest.mark.parametrize("limit", ["MAX_OUTPUTS", "MAX_PLANS_BYTES"])
def test_a_method_beyond_a_limit_is_neither_read_nor_made(limit, tmp_path, monkeypatch):
    path = method_of().save(tmp_path / "m.method")
    monkeypatch.setattr(f"zkp_nb.formats.methods.document.{limit}", 0)
    with pytest.raises(MethodError, match="at most 0"):
        Method.read(path)
    with pytest.raises(MethodError, match="at most 0"):
        method_of()
