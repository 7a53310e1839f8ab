"""What is published of an author's Markdown.

`tests/views/article/test_like_jupyterlab.py` compares it with JupyterLab.
"""

import pytest

from zkp_nb.stories.methods.marks.published_text import visible_markdown, with_addresses
from zkp_nb.views.author_text import markdown_view
from zkp_nb.views.markup import to_html


@pytest.mark.parametrize(
    "source",
    [
        '<div style="display:none"><div>To do</div>secret</div>\n\nshown',
        "<div style='DISPLAY: none !important'>\n\n# secret\n\n<div>\n\na\n\n</div>\n\nsecret\n\n</div>\n\nshown",
        "shown <span hidden>*secret*</span>",
        "shown <!-- a > secret -->",
        "shown\n\n<!-- secret\n\nsecret",
        "shown\n\n[//]: # (secret)",
        "> shown\n>\n> [note]: https://example.org (secret)",
        '[shown](https://example.org "secret")',
        "shown <script>secret</script>",
        "shown\n\n::: {.content-hidden}\nsecret\n:::",
    ],
)
def test_hidden_text_is_not_in_the_file_and_the_author_is_told(source):
    text, changes = visible_markdown(source)
    assert "secret" not in text
    assert "shown" in to_html(markdown_view(text))
    assert changes


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ('<div style="overflow: hidden">Caution</div>', "Caution"),
        (
            "<table><tr><th colspan=2 rowspan='3'>a<td>b</table>",
            '<th colspan="2" rowspan="3">a</th><td>b</td>',
        ),
        ("[a][1]\n\n[1]: https://example.org/b", 'href="https://example.org/b"'),
        (r"12 $\pm$3 points and 9 $\pm$2", "</math>3 points and 9 <math"),
        ("`<!-- a -->` costs $5 <!-- b -->", "<code>&lt;!-- a --&gt;</code> costs $5"),
    ],
)
def test_visible_text_arrives(source, expected):
    assert expected in to_html(markdown_view(visible_markdown(source)[0]))


def test_a_heading_stays_the_headline():
    assert visible_markdown("# Pay <!-- draft -->in 2026\n\nText")[0] == "# Pay in 2026\n\nText"


def test_each_picture_is_found_however_it_is_written():
    source = "![a](map%20(1).png) ![b](<my map.png>) `![c](no.png)`\n\n<IMG SRC=d.png> ![e][f]\n\n[f]: f.png"
    addresses = []
    text = with_addresses(
        visible_markdown(source)[0], lambda address: addresses.append(address) or "picture:0"
    )
    assert addresses == ["map%20(1).png", "my%20map.png", "d.png", "f.png"]
    assert text.count('src="picture:0"') == 4
