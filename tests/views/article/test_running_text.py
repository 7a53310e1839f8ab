"""A figure in `Markdown(f"...")` stands in the running text of a story."""

import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook, staff_table
from tests.views.article.explored_tables_helpers import shown_notebook
from zkp_nb.formats.methods.document import Method
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.verification.output_files.shown import Figure
from zkp_nb.views.markup import element, to_html
from zkp_nb.views.running_text import running_text
from zkp_nb.views.shown_notebook import NotebookView


def drawn(*line):
    view = running_text([list(line)], lambda figure: element("mark", figure.text))
    return view and to_html(view.children).strip()


@pytest.mark.slow("methods")
def test_a_sentence_has_its_figure_then_its_mark_and_an_anchor(tmp_path):
    cells = [
        f"{READ}\nfrom IPython.display import Markdown",
        'Markdown(f"Staff earn **{staff.pay.mean():,.0f}** on average.")',
        'Markdown("That is *not* much.")',
        'print(f"**{len(staff)}** people")',
    ]
    marked = mark_notebook(run_notebook(tmp_path, cells))
    method = Method.from_bytes(marked.method.to_bytes(), "story")
    html = to_html(NotebookView(method, "Proven").whole(shown_notebook(method, marked.tables)))
    figure = f'<mark class="zkp-figure" dir="ltr">{staff_table().pay.mean():,.0f}</mark>'
    sentence = f"<p>Staff earn <strong>{figure}</strong> on average.</p>"
    assert method.version == 7
    assert (
        html.index('id="result-1"')
        < html.index(sentence)
        < html.index('class="zkp-is-')
        < html.index('id="result-2"')
    )
    assert "That is <em>not</em> much." in html
    assert "</mark>** people" in html
    assert "In the order of the text, cell_2 shows {" in html
    assert "earn **" not in html


def test_a_figure_is_never_read_as_markup():
    assert drawn("from $", Figure("*a* <b>"), " to $", Figure("8")) == (
        "<p>from $<mark>*a* &lt;b&gt;</mark> to $<mark>8</mark></p>"
    )


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("<!-- ", " -->"),
        ("[a link](https://example.org/", ")"),
        ("$x^{", "}$"),
        ("582097494400000000 or ", ""),
    ],
)
def test_markup_that_hides_or_repeats_a_figure_is_not_drawn(before, after):
    assert drawn(before, Figure("5"), after) is None
