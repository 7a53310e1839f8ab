"""Drives the page as a reader does."""

from contextlib import contextmanager

PATIENCE = 240_000
"""Milliseconds for Python to start in a browser on a machine that does other things, too."""


@contextmanager
def open_page(browser, file, *, on_request=False):
    """The page when it is ready, or waits for a click. It must request nothing, and log no error."""
    requests, errors = [], []
    with browser.new_page() as page:
        page.set_default_timeout(PATIENCE)
        page.on("request", lambda request: requests.append(request.url))
        page.on("pageerror", lambda error: errors.append(str(error)))
        page.on("console", lambda message: errors.append(message.text))
        page.goto(file.resolve().as_uri())
        if on_request:
            page.locator("#check-now").wait_for()
        else:
            page.locator("body[data-ready]").wait_for(state="attached")
            assert page.get_attribute("body", "data-ready") == "true", page.inner_text("#state")
        yield page
    assert [url for url in requests if not url.startswith(("file:", "blob:"))] == []
    assert errors == []


def verdicts(page):
    """Waits for the check, and returns the status of each slip and of the result; None if it was not checked."""
    outcome = page.locator("#verdict[aria-busy=false]")
    outcome.or_(page.locator("#check-now:visible")).first.wait_for(state="attached")
    if page.is_visible("#check-now"):
        page.click("#check-now")
    outcome.wait_for(state="attached")
    return [banner.get_attribute("data-status") for banner in page.locator("#verdict .zkp-banner").all()]


def is_valid_draft(page):
    """Whether the one verdict lacks only the reader's acceptance of a draft."""
    return verdicts(page) == ["unconfirmed"] and page.locator("#verdict .zkp-banner-draft").count() == 1


def check(page, *received, own=(), **fields):
    """Replaces all inputs, and returns the verdicts."""
    # At once, or the page would check what is left after each removal.
    page.evaluate("""() => {
        for (let button; (button = document.querySelector(".chosen button")); ) button.click();
        for (const field of document.querySelectorAll("input[type=text]")) field.value = "";
        document.getElementById("more").open = true;
    }""")
    for name, text in fields.items():
        page.fill(f"#{name}", text)
    if own:
        page.set_input_files("#own-files", own)
    page.set_input_files("#folder" if received[0].is_dir() else "#files", received)
    page.locator("#received .chosen li").first.wait_for()
    return verdicts(page)
