"""The words of a verdict in each medium."""

from dataclasses import replace
from typing import get_args

import pytest

from zkp_nb.verification.auditing.findings import Standing, Unconfirmed
from zkp_nb.verification.auditing.verdicts import Checks, Conclusion, Medium, verdict_words
from zkp_nb.views.frontpage import words_banner
from zkp_nb.views.markup import to_html

CONFIRMED = Conclusion("confirmed", Checks(9, passed=9, failed=0, waived=0, unchecked_files=0, open_risks=0))
DRAFT = replace(CONFIRMED, verdict="draft", is_publication=True, author_vouches=True)
OPEN = replace(
    CONFIRMED,
    verdict="unconfirmed",
    checks=CONFIRMED.checks._replace(passed=8),
    missing=(Unconfirmed("the method", "Get its id."),),
)


def test_only_a_readers_own_check_is_green_and_says_confirmed():
    words = {medium: verdict_words(CONFIRMED, medium) for medium in get_args(Medium)}
    assert words["terminal"].summary == "Confirmed. The audit passed: 9 checks."
    assert words["report"].line == "Confirmed by the report's writer."
    assert words["register"].line == "Proven."
    for medium in ("sent-page", "sent-link"):
        assert words[medium].tone == "vouched"
        assert [note.label for note in words[medium].notes] == ["on the sender's word"]


@pytest.mark.parametrize("medium", get_args(Medium))
def test_no_medium_calls_anything_else_confirmed(medium):
    failed = Conclusion("failed", CONFIRMED.checks._replace(passed=8, failed=1))
    withdrawn = replace(OPEN, standing=Standing("withdrawn", "Not confirmed: it was withdrawn."))
    for conclusion in (DRAFT, OPEN, withdrawn, failed, replace(CONFIRMED, verdict="no-figures")):
        words = verdict_words(conclusion, medium)
        assert words.tone not in ("confirmed", "vouched")
        assert "Confirmed" not in words.summary
        assert ("The audit passed" in words.summary) == (conclusion.verdict in ("draft", "no-figures"))
    assert not {"custodian", "agreement"} & {*verdict_words(DRAFT, medium).summary.split()}


def test_a_folded_banner_names_each_reservation():
    checks = CONFIRMED.checks._replace(waived=1, open_risks=2)
    words = verdict_words(replace(CONFIRMED, checks=checks, coverage="It covers 1 of 2."), "card")
    line, _, folded = to_html(words_banner("confirmed", words)).partition("</summary>")
    assert line.endswith(
        "<b>! Confirmed.</b><small> · some results left out · 1 exception · 2 open risks</small>"
    )
    assert "<details>" in line
    assert "It covers 1 of 2." in folded
