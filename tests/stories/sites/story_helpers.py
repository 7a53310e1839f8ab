"""What test_story.py shares with other tests."""

from pathlib import Path

import zkp_nb as zkp
from tests.stories.results.conftest import party
from zkp_nb import cli

SITE = Path("host/news")


def page_of(published):
    return (SITE / "register" / published.method.reference / "index.html").read_text()


def check(link, capsys):
    status = cli.run(["check", "--allow", "draft", link])
    return status, "".join(capsys.readouterr())


def withdraw(reason="The source was wrong"):
    with party("author"):
        return zkp.withdraw_story("pay.ipynb", reason)
