"""Damaged and oversized questions are refused before any data are read."""

import json
from functools import reduce

import pytest

from tests.stories.questions.limits_helpers import PAY, SCAN, filtered, number
from tests.stories.questions.tables import method_of, published_desk
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.charts import Chart, Scale
from zkp_nb.formats.methods.files import FileTable, OutputFile
from zkp_nb.formats.methods.notebook import Notebook, NotebookCell, NumberFormat, ShownResult, TablePart
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.stories.questions import limits
from zkp_nb.stories.questions.free_text import unseen_text_sentences
from zkp_nb.stories.questions.limits import check_growth, check_question, read_question
from zkp_nb.stories.questions.wording import question_lines
from zkp_nb.views.cards import quiet
from zkp_nb.views.markup import to_html


def question(rows=SCAN, measures=1, outputs=1):
    sums = tuple(op.Measure(name=f"s{place}", function="sum", arg=PAY) for place in range(measures))
    table = op.Aggregate(input=rows, measures=sums)
    template = Template(plan=op.Project(input=table, columns=(op.Named(name="s", expr=Column(name="s0")),)))
    templates = {f"line_{place}": template for place in range(outputs)}
    return method_of(templates, {"staff": {"pay": "int"}}, "a" * 40)


def with_cell(cell):
    method = question()
    return method._with_fields(notebook=Notebook(cells=(*method.notebook.cells, cell)))


def oversized(factor):
    """For each limit, a question that exceeds it so many times."""
    filters = tuple(filtered(call(">", PAY, number(place))) for place in range(factor * limits.MAX_STEPS))
    doubled = reduce(
        lambda expr, _: call("+", expr, expr), range((factor * limits.MAX_PARTS).bit_length() - 1), PAY
    )
    text = ShownResult(
        name="line_9", kind="text", status="constant", parts=("x" * (factor * limits.MAX_TEXT + 1),)
    )
    long = Literal(type="string", value="x" * (factor * limits.MAX_CONSTANT + 1))
    return {
        "results": question(outputs=factor * limits.MAX_OUTPUTS + 1),
        "steps": question(op.Union(inputs=filters)),
        "aggregates": question(measures=factor * limits.MAX_MEASURES + 1),
        "operators and operands": question(filtered(call(">", doubled, number(0)))),
        "characters in a constant": question(filtered(call("=", PAY, long))),
        "characters of text": with_cell(NotebookCell(kind="code", results=(text,))),
    }


def test_each_limit_is_checked():
    check_question(question())
    for noun, method in oversized(1).items():
        with pytest.raises(MethodError, match=f"more than [0-9,]+ {noun}"):
            check_question(method)


def test_a_large_file_is_not_parsed(tmp_path):
    path = tmp_path / "large.question"
    path.write_bytes(question().to_bytes() + b" " * 10 * limits.MAX_BYTES)
    with pytest.raises(MethodError, match="more than 131,072 bytes"):
        read_question(path)


def test_a_product_of_tables_is_too_costly():
    other = op.Project(input=SCAN, columns=(op.Named(name="other", expr=PAY),))
    # The second condition only looks like a key.
    for condition in (call("<", PAY, Column(name="other")), call("=", PAY, PAY)):
        with pytest.raises(MethodError, match="rows in one step"):
            check_growth(
                question(op.Join(how="inner", left=SCAN, right=other, on=condition)), {"staff": 1_000}
            )


def test_too_many_groups_are_refused(monkeypatch):
    monkeypatch.setattr("zkp_nb.stories.questions.reviewing.MAX_GROUPS", 50)
    with pytest.raises(MethodError, match="more than 50 groups"):
        published_desk().answer("SELECT avg(n) a FROM (SELECT count(*) n FROM staff GROUP BY pay)")


@pytest.mark.parametrize(
    "changed",
    [
        lambda: with_cell(NotebookCell(kind="markdown", source="# I retract my article")),
        lambda: question().with_new_nonce(),
        lambda: question().with_timestamp(b"stamp"),
    ],
)
def test_a_question_holds_nothing_else(changed):
    with pytest.raises(MethodError, match="holds more than"):
        check_question(changed())


def test_the_words_on_a_chart_are_shown_and_limited():
    def with_axis(**words):
        chart = Chart(mark="bar", roles=("position",), position=Scale(**words))
        parts = (TablePart(output="line_0", chart=chart),)
        result = ShownResult(name="line_9", kind="chart", status="confirmed", parts=parts)
        return with_cell(NotebookCell(kind="code", results=(result,)))

    assert "`We retract`" in list(question_lines(with_axis(title="We retract"), {}))[-1]
    with pytest.raises(MethodError, match="characters of text"):
        check_question(with_axis(names=("x" * 500,) * 5))


def test_a_damaged_file_is_refused(tmp_path):
    content = question().to_bytes()
    edited = json.dumps(json.loads(content) | {"name": "other"}).encode()
    path = tmp_path / "damaged.question"
    for damaged in (b"", content[:-20], edited, b"[" * 100_000, b"import os\nos.remove('staff.csv')"):
        path.write_bytes(damaged)
        with pytest.raises(MethodError, match="is damaged, or is no question"):
            read_question(path)


def test_text_that_the_preview_lacks_is_listed():
    table = TablePart(output="line_0", formats={"in a format": NumberFormat(spec="d")})
    result = ShownResult(
        name="line_9", kind="text", status="confirmed", values="line_0", parts=("for no row", "seen", table)
    )
    file = OutputFile(
        path="in a path.csv", format="csv", tables=(FileTable(output="line_0", variable="in a file"),)
    )
    columns = (op.Named(name="pay", expr=PAY), op.Named(name="<b>in a step</b>", expr=PAY))
    notebook = Notebook(cells=(NotebookCell(kind="code", results=(result,)),))
    method = question(op.Project(input=SCAN, columns=columns))._with_fields(notebook=notebook, files=(file,))
    check_question(method)
    (sentence,) = unseen_text_sentences(method, ["> seen"])
    listed = set(sentence.split("`")[1::2])
    assert listed >= {"for no row", "in a format", "in a path.csv", "in a file", "<b>in a step</b>"}
    assert listed.isdisjoint({"seen", "pay", "confirmed"})
    assert "<b>" not in to_html(quiet([sentence]))
