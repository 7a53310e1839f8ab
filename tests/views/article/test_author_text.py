import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from zkp_nb.views.author_text import markdown_view
from zkp_nb.views.markup import to_html
from zkp_nb.views.notebook_html import output_html


def html_of(source):
    return to_html(markdown_view(source).children)


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        (r"$H_0: p \neq 5\%$", "≠"),
        (r"$ \hat{p} \pm z \sqrt{n} $", "<msqrt>"),
        ("\\begin{equation}\na \\le \\mathbb{E}[b]\n\\end{equation}", 'display="block"'),
        (r"$$\begin{aligned} a &= b \\ c &< d \end{aligned}$$", "<mtable"),
        ('<center><h2 style="color: green">A<br>b</h2></center><!-- note -->', "<p><h2>A<br>b</h2></p>"),
        ("See https://example.org/a.", ">https://example.org/a</a>."),
        ("[example.org](https://example.net)", "example.org</a><small> (example.net)"),
        ("[a](https://\u0435xample.org)", "(xn--xample-2of.org)"),
        ("```\na\n  b\n```", "a\n  b"),
        ("<sub><sup><sub>a", "<p><sub>a</sub></p>"),
        (r"$\!\!a\!\!b$", "<code>"),
        ("10\u202f000", "10 000"),
        (r"$\text{if } x$", "if</mtext><mspace"),
        (r"$\log y$", "log</mo>"),
    ],
)
def test_ordinary_text_is_rendered(source, expected):
    assert expected in html_of(source)


@pytest.mark.parametrize(
    "tex",
    [
        *(rf"\{name}{{a}}{{b}}" for name in ("textcolor", "colorbox", "bbox", "href", "style", "class", "cssId")),
        *(rf"\{name}{{a}}" for name in ("require", "unicode", "newcommand", "let", "rlap", "raise", "mmlToken")),
        r"\checkmark", r"\ballotcheck", r"\text{&#x2713;}", r"a\\[-9em]b", "a^", "{" * 500 + "}" * 500,
    ],
    ids=lambda tex: tex[:16],
)  # fmt: skip
def test_other_tex_is_typeset_neither_by_us_nor_by_jupyter(tex):
    view = markdown_view(f"${tex}$")
    assert "<code>$" in to_html(view)
    assert "mathjax_process" not in output_html(view)


def test_tex_with_an_open_brace_is_no_formula():
    assert html_of(r"$\frac{a$") == "<p>$\\frac{a$</p> "


PIECES = [
    *"<>\"'$\\{}[]()*`|\n &#;",
    "<div",
    "</div>",
    "<a href=",
    "<mark>",
    " class='math x'",
    "<!--",
    "<![",
    "&check;",
    "\n\n",
]


@settings(max_examples=600, deadline=None)
@given(st.lists(st.sampled_from(PIECES), max_size=30).map("".join))
def test_no_text_leaves_its_block_or_makes_a_mark(source):
    assert not re.search('</?(div|mark)|class="|✓', html_of(source))
