"""Each place shows the same article, in which hostile text stays text."""

import base64
from pathlib import Path

import nbconvert
import pytest

import zkp_nb as zkp
from tests.journeys.extension.conftest import TOKEN
from tests.journeys.extension.conftest import jupyter as jupyter
from tests.views.article.conftest import LABEL, TITLE
from tests.views.page.reader import PATIENCE, verdicts
from zkp_nb.verification.register.wording import verdict_link
from zkp_nb.views.author_text import markdown_view
from zkp_nb.views.markup import to_html
from zkp_nb.views.page.result_page import write_result_page

pytestmark = pytest.mark.slow("page")

TEXTS_AND_TAGS = """(svg) => {
    const nodes = [...new DOMParser().parseFromString(svg, "image/svg+xml").querySelectorAll("*")];
    const texts = nodes.filter((node) => node.tagName === "text").map((node) => node.textContent);
    return [texts, nodes.map((node) => node.tagName)];
}"""


@pytest.fixture
def tab(browser):
    requests = []
    dialogs = []
    with browser.new_page(viewport={"width": 1280, "height": 1400}) as page:
        page.set_default_timeout(PATIENCE)
        page.on("request", lambda request: requests.append(request.url))
        page.on("dialog", lambda dialog: (dialogs.append(dialog.message), dialog.dismiss()))
        yield page
    assert dialogs == []
    local = ("http://127.0.0.1:", "file:", "blob:", "data:")
    assert [url for url in requests if "planted" in url or not url.startswith(local)] == []


@pytest.fixture(scope="module")
def notebook_file(published):
    return zkp.write_confirmed_notebook(zkp.check_result(published.path, published.id)).resolve()


def check_article(tab, notebook_file, formula="math"):
    text = tab.locator(".zkp-author")
    text.locator(formula).nth(1).wait_for()
    assert text.locator(formula).count() == 2
    assert (
        text.locator("script, img, mark, b, [onclick], [class*=zkp-], [style*=color], [mathcolor]").count()
        == 0
    )
    links = text.locator("a:not([href^='#'])").all()
    assert [link.get_attribute("href") for link in links] == ["https://example.org/a_$b$"]
    words = text.inner_text()
    for kept in (
        "from $5 to $8",
        "(example.org/a_$b$)",
        r"\color{green}",
        "<script>alert(1)</script>",
        "{{script}}",
    ):
        assert kept in words
    assert "✓" not in words
    assert "The author vouches for the data" in tab.locator(".zkp-banner").inner_text()

    chart = tab.locator("img.zkp-chart")
    chart.evaluate("(image) => image.decode()")
    assert chart.bounding_box()["height"] == int(chart.get_attribute("height"))
    assert chart.get_attribute("src") in notebook_file.read_text()
    svg = base64.b64decode(chart.get_attribute("src").partition(",")[2]).decode()
    texts, tags = tab.evaluate(TEXTS_AND_TAGS, svg)
    assert {TITLE.replace("✓", "(tick)"), LABEL, "<b>", "58,000", "60,000"} <= {*texts}
    assert {*tags} == {"svg", "style", "g", "rect", "line", "text"}

    label = tab.locator(".zkp-cell", has_text=LABEL)
    assert not label.is_visible()
    tab.locator(".zkp-shown summary", has_text="Table").click()
    assert label.is_visible()


def test_an_untrusted_notebook(notebook_file, jupyter, tab):
    (jupyter.folder / "article.ipynb").write_bytes(notebook_file.read_bytes())
    tab.goto(f"{jupyter.url}/lab/tree/article.ipynb?token={TOKEN}")
    check_article(tab, notebook_file, "mjx-container")
    assert (
        tab.locator(".zkp-banner").evaluate("(banner) => getComputedStyle(banner).borderTopStyle") == "double"
    )


def test_the_html_of_nbconvert(notebook_file, tab):
    exporter = nbconvert.HTMLExporter(mathjax_url="", require_js_url="")
    tab.set_content(exporter.from_filename(notebook_file)[0])
    check_article(tab, notebook_file, ".tex2jax_process")
    assert "In [" not in tab.inner_text("body").replace("\xa0", " ")


def test_the_report_also_on_a_phone_and_in_print(published, notebook_file, tab):
    tab.set_viewport_size({"width": 375, "height": 800})
    tab.goto(zkp.report(published.path, method=published.id).path.resolve().as_uri())
    check_article(tab, notebook_file)
    assert tab.evaluate("document.documentElement.scrollWidth") == 375
    tab.emulate_media(media="print")
    assert all(map(tab.is_visible, ["img.zkp-chart", ".zkp-banner", ".zkp-is-vouched", "mfrac"]))


@pytest.mark.parametrize(("columns", "hint_height"), [(3, "0px"), (12, "22px")])
def test_an_authors_table_fits_a_phone_or_says_that_it_scrolls(tab, columns, hint_height):
    rows = ["|name" * columns, "|-" * columns, "|" + "long_" * 12 + "|1234" * (columns - 1)]
    table = to_html(markdown_view("\n".join(rows)))
    tab.set_viewport_size({"width": 375, "height": 667})
    tab.set_content(f'<div class="zkp-card zkp-report">{table}</div>')
    for name in ("card.css", "report.css"):
        tab.add_style_tag(path=Path(zkp.__file__).parent / "views" / name)
    tab.screenshot()  # The hint appears with the next frame.
    assert tab.evaluate("getComputedStyle(document.querySelector('table'), '::before').height") == hint_height
    assert tab.locator(".zkp-author").evaluate("(text) => text.scrollWidth === text.clientWidth")


def test_the_register(published, notebook_file, tab):
    tab.goto(published.method.page)
    check_article(tab, notebook_file)


def test_a_link_shows_the_story_and_ends_in_a_verdict(published, notebook_file, tab):
    held, received = [], []
    tab.route("**/*.bin", lambda route: held.append(route))
    tab.on("response", lambda response: received.append(int(response.headers.get("content-length", 0))))
    tab.set_viewport_size({"width": 375, "height": 667})
    tab.goto(verdict_link(published.method))
    tab.locator("#preview img.zkp-chart").evaluate("(image) => image.decode()")
    assert tab.get_by_role("heading", name="Pay by sex").bounding_box()["y"] < 300
    assert tab.inner_text("#waiting").startswith("… Not yet checked.")
    assert sum(received) < 500_000
    tab.locator("#progress").wait_for()
    while len(held) < 2:
        tab.evaluate("() => new Promise(requestAnimationFrame)")
    for route in held:
        route.continue_()
    assert verdicts(tab) == ["confirmed"]
    assert "id came from the link" in tab.text_content(".zkp-banner")
    assert tab.locator("#differs").count() == 0
    check_article(tab, notebook_file)
    assert tab.locator("mfrac").first.evaluate("(node) => node instanceof MathMLElement")


def test_a_link_that_names_its_result_to_the_server_is_readable_without_javascript(published, browser):
    link = verdict_link(published.method).replace("#result=", "?result=").replace("&id=", "#id=")
    with browser.new_page(java_script_enabled=False) as tab:
        tab.goto(link)
        assert tab.get_by_role("heading", name="Pay by sex").is_visible()
        assert "nothing on this page is confirmed" in tab.inner_text("#waiting")


def test_a_page_checks_the_result_that_it_holds(published, notebook_file, tab):
    tab.goto(write_result_page(Path("page.html"), published.path, published.id).resolve().as_uri())
    assert verdicts(tab) == ["confirmed"]
    assert "id came with this page" in tab.text_content(".zkp-banner")
    check_article(tab, notebook_file)

    tab.click("#show-form")
    with tab.expect_download() as saved:
        tab.get_by_role("link", name="Save").click()
    assert saved.value.path().read_bytes() == published.path.read_bytes()
    tab.fill("#method_id", "")
    assert verdicts(tab) == ["unconfirmed"]


def test_a_first_view_with_another_figure_is_announced_and_replaced(published, browser, tab):
    page = write_result_page(Path("edited.html"), published.path, published.id).resolve()
    html = page.read_text("utf-8")
    assert html.count(">58000<") == 1
    page.write_text(html.replace(">58000<", ">85000<"), "utf-8")
    with browser.new_page(java_script_enabled=False) as plain:
        plain.goto(page.as_uri())
        assert "Pay by sex" in plain.inner_text("body")
        assert "nothing on this page is confirmed" in plain.inner_text("#waiting")
    tab.goto(page.as_uri())
    assert verdicts(tab) == ["confirmed"]
    assert "differs from the result" in tab.get_by_role("alert").inner_text()
    assert tab.locator("td.zkp-cell").all_text_contents() == ["60000", "58000"]
