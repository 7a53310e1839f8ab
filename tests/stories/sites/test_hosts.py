"""A site works on hosts and drives that have habits of their own."""

import os
import subprocess
from pathlib import Path

import pytest

from tests.stories.sites.conftest import QuietHandler, files_of
from tests.stories.sites.story_helpers import SITE, check, page_of, withdraw
from tests.views.page.reader import PATIENCE
from zkp_nb import check_result
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.util.swapping import change_files

needs_root = pytest.mark.skipif(getattr(os, "geteuid", lambda: 1)() != 0, reason="it needs root")


@pytest.fixture
def habit(monkeypatch):
    return lambda answer: monkeypatch.setattr(QuietHandler, "habit", answer)


def send(request, status, body=b"", **headers):
    request.send_response(status)
    for name, value in {"Content-Type": "text/html", "Content-Length": len(body), **headers}.items():
        request.send_header(name, str(value))
    request.end_headers()
    request.wfile.write(body)
    return True


def front_page_for_missing_files(request):
    return not Path(request.translate_path(request.path)).exists() and send(
        request, 200, b"<!doctype html>News"
    )


def test_the_default_agent_of_python_is_not_sent(story, habit, capsys):
    habit(lambda request: request.headers["User-Agent"].startswith("Python") and send(request, 403))
    assert check(story.first.link, capsys)[0] == 0


def test_a_site_that_refuses_is_not_called_private(story, habit, capsys):
    habit(lambda request: send(request, 403))
    audit = check_result(story.second.result, story.second.id)
    assert (audit.status, "the site's host refuses" in audit.summary) == ("unconfirmed", True)


@pytest.mark.slow("methods")
def test_a_withdrawal_is_told_behind_a_front_page(story, habit, capsys):
    habit(front_page_for_missing_files)
    withdraw("June was counted twice")
    assert "June was counted twice" in check(story.first.link, capsys)[1]


def test_hosts_leave_addresses_alone_and_store_every_file(story):
    assert (
        page_of(story.first)
        .split("<!--email_off-->")[1]
        .split("<!--/email_off-->")[0]
        .count("Who earns most")
    )
    assert not [name for name in files_of(SITE) if name.endswith(".part")]


def test_a_headline_keeps_an_ampersand(story):
    notebook = story.second.method.notebook
    cells = [notebook.cells[0].model_copy(update={"source": "# Pay &amp; leave in R&D"})]
    method = story.second.method.model_copy(update={"notebook": notebook.model_copy(update={"cells": cells})})
    assert headline_of(method) == "Pay & leave in R&D"


@pytest.mark.slow("page")
def test_a_page_recovers_from_a_wrong_part_without_its_final_slash(story, habit, browser):
    wrong_parts = [".bin"]

    def answer(request):
        if request.path.endswith("/"):
            return send(request, 308, Location=request.path[:-1])
        if wrong_parts and request.path.endswith(".bin"):
            return send(request, 200, b"<!doctype html>News", **{"Cache-Control": "max-age=9999"})
        if Path(request.translate_path(request.path)).is_dir():
            request.path += "/index.html"
        return False

    habit(answer)
    with browser.new_page() as tab:
        tab.set_default_timeout(PATIENCE)
        tab.goto(f"{story.address}/register/")
        tab.get_by_role("link", name="Who earns most").click()
        tab.click("#check-now")
        tab.locator("#state", has_text="answers with another file").wait_for()
        wrong_parts.clear()
        tab.reload()
        tab.click("#check-now")
        tab.locator("#verdict .zkp-banner-draft").wait_for()


@needs_root
def test_files_get_the_group_that_their_folder_passes_on(tmp_path):
    site = tmp_path / "site"
    site.mkdir()
    os.chown(site, -1, 33)
    site.chmod(0o2750)
    for name in ("first/page", "first/result", "second/page"):
        change_files(site / "register", {name: b"text"}, tmp_path / "private")
    assert {path.stat().st_gid for path in site.rglob("*")} == {33}


@needs_root
@pytest.mark.slow("page")
def test_a_site_in_a_lower_layer_is_updated(tmp_path):
    for name in ("upper", "work", "site"):
        (tmp_path / name).mkdir()
    change_files(tmp_path / "lower/register", {"kept": b"old", "story/result": b"old"}, tmp_path / "private")
    options = f"lowerdir={tmp_path}/lower,upperdir={tmp_path}/upper,workdir={tmp_path}/work,redirect_dir=off"
    site = tmp_path / "site"
    subprocess.run(["mount", "-t", "overlay", "overlay", "-o", options, site], check=True)
    try:
        change_files(site / "register", {"story/result": None, "story/page": b"new"}, tmp_path / "private")
        assert files_of(site) == {"register/kept": b"old", "register/story/page": b"new"}
    finally:
        subprocess.run(["umount", site], check=True)
