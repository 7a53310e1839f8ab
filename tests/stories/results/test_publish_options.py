"""The same options give the same request, or the same refusal, in the terminal, the magic and Python."""

import shlex
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

import zkp_nb as zkp
from zkp_nb import cli
from zkp_nb.stories.in_notebook.marks.magics import zkp_publish
from zkp_nb.stories.publication.request import PublishRequest

KEY = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"
URL = "https://example.org/stories"


def publishing(**arguments):
    return lambda: zkp.publish_notebook("pay.ipynb", **arguments)


def asking(**arguments):
    return lambda: zkp.request_signature("pay.ipynb", **arguments)


# The options, the call in Python if it has one, and the request or a part of the refusal.
COMBINATIONS = [
    ("", publishing(), PublishRequest()),
    (
        "--by Desk --setup draft --yes --out first",
        publishing(by="Desk", setup="draft", accept_warnings=True, out="first"),
        PublishRequest(by="Desk", setup="draft", yes=True, out=Path("first")),
    ),
    (
        "--without cell_4 --with-code --no-row-counts --fresh-id",
        publishing(without="cell_4", with_code=True, row_counts=False, fresh_id=True),
        PublishRequest(without=("cell_4",), with_code=True, no_row_counts=True, fresh_id=True),
    ),
    (
        f"--site docs --url {URL} --edition June --edition-of old.result",
        publishing(site=Path("docs"), url=URL, edition="June", edition_of="old.result"),
        PublishRequest(site=Path("docs"), url=URL, edition="June", edition_of="old.result"),
    ),
    ("--no-site", publishing(site=False), PublishRequest(no_site=True)),
    (
        f"--ask-signer --to {KEY} --table staff --setup public",
        asking(to=KEY, tables=["staff"], setup="public"),
        PublishRequest(ask_signer=True, to=(KEY,), table=("staff",), setup="public"),
    ),
    ("--propose --with-code", None, PublishRequest(propose=True, with_code=True)),
    (
        "--withdraw Wrong --site docs",
        lambda: zkp.withdraw_story("pay.ipynb", "Wrong", site="docs"),
        PublishRequest(withdraw="Wrong", site=Path("docs")),
    ),
    ("--edition-of old.result", publishing(edition_of="old.result"), "An edition needs a reason"),
    ("--edition ''", publishing(edition=""), "reason"),
    (f"--no-site --url {URL}", publishing(site=False, url=URL), "both in a site and not"),
    ("--site docs --url http://example.org", publishing(site="docs", url="http://example.org"), "HTTPS"),
    ("--ask-signer --to age1x", asking(to="age1x"), "key is mistyped"),
    ("--table staff", None, "only for --ask-signer"),
    (f"--propose --to {KEY}", None, "only for --ask-signer"),
    ("--propose --edition June", None, "A proposal is no edition"),
]

# Only the magic has accepted these in a release: the options, the job that it did, and what it ignored.
IGNORED = [
    ("--ask-signer --propose", "--propose"),
    ("--ask-signer --edition June --fresh-id", "--edition and --fresh-id"),
    (f"--ask-signer --site docs --url {URL}", "--site and --url"),
    ("--propose --setup draft", "--setup"),
    ("--propose --site docs", "--site"),
    ("--withdraw Wrong --by Desk --table staff", "--by and --table"),
]


class Started(BaseException):
    """Stops a job where its work would begin, and carries its request."""


@pytest.fixture(autouse=True)
def stop_before_work(monkeypatch, tmp_path):
    def stop(request, *_, **__):
        raise Started(request)

    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(PublishRequest, "prepare", stop)
    monkeypatch.setattr(PublishRequest, "withdraw_story", stop)
    monkeypatch.setattr("builtins.input", lambda _: "y")


def outcome_of(call):
    try:
        call()
    except Started as started:
        return replace(started.args[0], project=None)  # A kernel has a project of its own.
    except zkp.ZkpError as error:
        return str(error)
    raise AssertionError("It neither started nor refused.")


def in_terminal(command, options, capsys):
    def call():
        assert cli.run([command, "pay.ipynb", *shlex.split(options)]) != 0
        raise zkp.ZkpError(capsys.readouterr().err.rpartition("Error: ")[2].strip())

    return outcome_of(call)


def in_magic(options):
    return outcome_of(lambda: zkp_publish(SimpleNamespace(_shell=None), f"--notebook pay.ipynb {options}"))


@pytest.mark.parametrize(("options", "call", "expected"), COMBINATIONS, ids=[row[0] for row in COMBINATIONS])
def test_all_front_doors_agree(options, call, expected, capsys):
    outcome = in_terminal("publish", options, capsys)
    if isinstance(expected, str):
        assert expected in outcome
    else:
        assert outcome == expected
    assert in_magic(options) == outcome
    assert call is None or outcome_of(call) == outcome
    assert "Warning" not in capsys.readouterr().out


@pytest.mark.parametrize(("options", "ignored"), IGNORED)
def test_an_option_that_the_job_ignores_is_refused(options, ignored, capsys):
    assert in_terminal("publish", options, capsys).endswith(f"Leave out {ignored}.")
    assert in_magic(options).endswith(f"Leave out {ignored}.")


def test_prove_sends_a_notebook_to_publish(capsys):
    assert cli.run(["prove", "pay.ipynb"]) == 1
    assert "zkp publish pay.ipynb" in capsys.readouterr().err


def test_publish_sends_a_table_to_prove(capsys):
    assert cli.run(["publish", "staff.csv"]) == 2
    assert "use zkp prove" in capsys.readouterr().err
