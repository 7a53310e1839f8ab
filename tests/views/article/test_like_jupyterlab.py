"""Readers get the words and the tables that JupyterLab shows the author, or the preview names the difference."""

import random
import re

import pytest

from tests.journeys.extension.conftest import TOKEN
from tests.journeys.extension.conftest import jupyter as jupyter
from zkp_nb.stories.methods.marks.published_text import visible_markdown
from zkp_nb.views.author_text import markdown_view
from zkp_nb.views.markup import to_html

pytestmark = pytest.mark.slow("page")

CELLS = 400

# Each W becomes a word of its own, I some inline text, and B some blocks.
INLINE = [
    "W", "W W", "W, W.", "*I*", "**I**", "`W`", "`<b>W</b>`", "`$W` W `$W`", "`<!-- W -->`", "~~W~~", "~W~", "W_W_W",
    "<b>I</b>", "<del>I</del>", "<kbd>W</kbd>", "<sup>W</sup>", "W<br>W", "&amp; W", "W < W > W", r"\*W\*",
    "[W](https://example.org/a)", "[W][source]", "[source]", "[W][missing]", "[W](<https://example.org/a b>)",
    "<span hidden>I</span>", '<span style="display: none">I</span>', "<b STYLE='DISPLAY:NONE;'>I</b>",
    '<span style="overflow: hidden">I</span>', '<span class="not hidden">I</span>', '<i title="a > b">I</i>',
    '<span style="visibility:hidden">W</span>', '<span style="display:none; display:inline">W</span>',
    '<font color="red">I</font>', "<mark>I</mark>", "<unknown>I</unknown>", "<!-- W -->", "<!-- W > W -->",
    "$x_1$", r"12 $\pm$3", "$a < b$", r"\\(x^2\\)", r"\\$5", r"$\frac{a}{b}$ W $y$", "from $5 to $8", "@@0@@ W",
]  # fmt: skip
BLOCKS = [
    "I", "I I", "I\nI", "# I", "### I", "W\n===", "- I\n- I", "1. I\n2. I\n   - I", "> I", "---", "```\nW $W$ <b>\n```",
    "    W <i>W</i>", "$$x = 1$$", "\\begin{equation}\na = b\n\\end{equation}", "<!--\nW\n\nW\n-->", "[//]: # (W)",
    "| W | W |\n|---|--:|\n| I | W |\n| W | I |", "W | W\n-|-\nW | W | W\nW",
    "<div>\n\nB\n\n</div>", '<div style="display:none">\n\nB\n\n</div>',
    '<div style="display:none"><div>W</div>W</div>',
    '<div style="padding: 8px; overflow: hidden">W</div>', '<p style="display:none">W<p>W</p>', "<center>W</center>",
    '<ul><li>W<li style="display:none">W<li>W</ul>', "<style>W</style>", "<script>W</script>", "<dl><dt>W<dd>W</dl>",
    "<details open><summary>W</summary>\n\nB\n\n</details>", "<figure>W<figcaption>W</figcaption></figure>",
    '<table><caption>W</caption><tr><th rowspan="2">W<th colspan=2>W<tr><th>W<th>W<tr><td>W<td>W<td>W</table>',
    '<table>\n<tr><th>W</th><th>W</th></tr>\n<tr style="display:none"><td>W</td><td>W</td></tr>\n'
    '<tr><td colspan="2">W</td></tr>\n</table>',
    '<table><tr><th>W<th style="display:none">W<th>W<tr><td>W<td style="display:none">W<td>W</table>',
]  # fmt: skip

READ = """(root) => {
    const count = (selector) => root.querySelectorAll(selector).length;
    const formulas = [...root.querySelectorAll("mjx-container, math:not(mjx-container math)")];
    const shownFormulas = formulas.filter((node) => node.checkVisibility({visibilityProperty: true})).length;
    formulas.forEach((node) => node.replaceWith(" "));
    root.querySelectorAll(".jp-InternalAnchorLink, .zkp-author small").forEach((node) => node.remove());
    const headings = [...root.querySelectorAll("td")].filter((cell) => cell.checkVisibility()).map((cell) => {
        const middle = cell.getBoundingClientRect().left + cell.getBoundingClientRect().width / 4;
        const above = [...cell.closest("table").querySelectorAll("th")].filter((heading) => {
            const box = heading.getBoundingClientRect();
            return box.left < middle && middle < box.right;
        });
        return [cell.innerText.match(/w[0-9]+/g), above.map((heading) => heading.innerText.match(/w[0-9]+/g))];
    });
    return {text: root.innerText, formulas: shownFormulas, headings};
}"""
RENDER_IN_LAB = f"""async (sources) => {{
    const notebook = await jupyterapp.commands.execute("docmanager:open", {{path: "empty.ipynb"}});
    await notebook.context.ready;
    const views = [];
    for (const source of sources) {{
        const registry = notebook.content.rendermime;
        const renderer = registry.createRenderer("text/markdown");
        document.body.append(renderer.node);
        await renderer.renderModel(registry.createModel({{data: {{"text/markdown": source}}, trusted: false}}));
        await registry.latexTypesetter.typeset(renderer.node);
        views.push(({READ})(renderer.node));
        renderer.node.remove();
    }}
    return views;
}}"""


def random_cell(draw):
    words = (f"w{number}" for number in range(1_000))

    def expand(template, depth):
        def replace(slot):
            if slot[0] == "W" or depth > 2:
                return next(words)
            return expand(draw.choice(INLINE if slot[0] == "I" else BLOCKS), depth + 1)

        return re.sub(r"(?<![A-Z])[WIB](?![A-Z])", replace, template)

    blocks = [expand("B", 0) for _ in range(draw.randint(1, 4))]
    if any("[source]" in block for block in blocks):
        blocks.append("[source]: https://example.org/source")
    return "\n\n".join(blocks)


def comparable(view):
    return "".join(view["text"].split()), view["formulas"], view["headings"]


def test_random_cells_arrive_as_jupyterlab_shows_them(browser, jupyter):
    sources = [random_cell(random.Random(seed)) for seed in range(CELLS)]
    published = list(map(visible_markdown, sources))
    (jupyter.folder / "empty.ipynb").write_text(
        '{"cells": [], "metadata": {}, "nbformat": 4, "nbformat_minor": 5}'
    )
    with browser.new_page() as tab:
        tab.set_default_timeout(120_000)
        tab.goto(f"{jupyter.url}/lab?token={TOKEN}")
        tab.wait_for_function("window.jupyterapp?.commands.hasCommand('docmanager:open')")
        tab.evaluate("jupyterapp.restored.then(() => null)")
        theirs = tab.evaluate(RENDER_IN_LAB, sources)
    with browser.new_page() as tab:
        tab.set_content("<!doctype html>" + "".join(to_html(markdown_view(text)) for text, _ in published))
        ours = tab.locator(".zkp-author").evaluate_all(f"(roots) => roots.map({READ})")

    unnamed = []
    same = 0
    for source, (text, changes), lab, page in zip(sources, published, theirs, ours, strict=True):
        same += comparable(lab) == comparable(page)
        # Only these sentences excuse other words. Those on comments and on styles do not.
        if any("dollar signs" in change or "JupyterLab may show" in change for change in changes):
            continue
        if comparable(lab) != comparable(page):
            unnamed.append((source, comparable(lab), comparable(page)))
        is_in_file = set(re.findall(r"w[0-9]+", text)) <= set(re.findall(r"w[0-9]+", lab["text"]))
        if not is_in_file:
            unnamed.append((source, "The file has a word that Jupyter hides", text))
    count = len(unnamed)
    assert count == 0, "\n\n".join(map(repr, sorted(unnamed, key=lambda case: len(case[0]))[:12]))
    assert same > 0.85 * CELLS
