"""Headlines, figures and markup, on the released receipts."""

from __future__ import annotations

import json
import re
from dataclasses import replace
from html import unescape
from pathlib import Path

import pytest

import zkp_nb as zkp
from zkp_nb.verification.verdict import read_receipt
from zkp_nb.views.cards import verdict_bundle
from zkp_nb.views.figures import number_text
from zkp_nb.views.markup import prose, to_html
from zkp_nb.views.summary import Summary, summary_of

RELEASED = Path(__file__).parents[1] / "compatibility" / "v1" / "receipts"


def _summary(path: Path) -> Summary:
    receipt = zkp.Receipt.of(read_receipt(path))
    return summary_of(receipt.results, receipt.sentence)


def _text(html: str) -> str:
    return unescape(re.sub("<[^>]*>", "", html))


def test_every_kind_has_a_headline_without_backticks() -> None:
    paths = sorted(RELEASED.glob("*.zkp"))
    assert paths
    for path in paths:
        summary = _summary(path)
        assert _text(to_html(summary.headline)), path.name
        assert "`" not in to_html(summary.headline, summary.body), path.name
        json.dumps(summary)


@pytest.mark.parametrize(
    ("name", "headline", "shown"),
    [
        ("share", "Share of rows with age >= 18 in data", "<b>81%</b>"),
        ("profile", "Profile of age in data", "<b>28.6925</b>"),
        ("histogram", "Histogram of age in data", 'title="[40, 50): 48"'),
        ("confusion", "Confusion matrix of quarter and predicted in data, version 3", 'zkp-heat-4">77<'),
        ("group_by", "Totals of amount by age in data", "85 more rows"),
    ],
)
def test_numbers_are_figures(name: str, headline: str, shown: str) -> None:
    summary = _summary(RELEASED / f"{name}.zkp")
    assert _text(to_html(summary.headline)) == headline
    assert shown in to_html(summary.body)
    assert not summary.complete


def test_only_a_trusted_setup_gets_the_plain_badge() -> None:
    verdict = zkp.verify(RELEASED / "mean.zkp")
    for origin in ("dev", "strangers", "ceremony", "ptau"):
        shown = replace(verdict, origin=origin)
        html = verdict_bundle(shown)["text/html"].partition("</style>")[2]
        assert ("zkp-untrusted" in html, "untrusted setup" in html) == (origin in ("dev", "strangers"),) * 2


def test_a_query_is_a_code_block() -> None:
    query = "SELECT a, sum(b) OVER (ORDER BY c) FROM (SELECT * FROM t WHERE s = 'x. FROM `y`') LEFT JOIN u ON t.a = 1.5"
    html = to_html(prose(f"`out` is exactly the result (its order is not proven) of {query}. `t` is small."))
    assert unescape(html) == (
        "<code>out</code> is exactly the result (its order is not proven) of"
        '<code class="zkp-query">SELECT a, sum(b) OVER (ORDER BY c)\nFROM (SELECT *\n  FROM t\n'
        "  WHERE s = 'x. FROM `y`')\nLEFT JOIN u ON t.a = 1.5</code><code>t</code> is small."
    )


def test_a_string_keeps_its_backticks() -> None:
    html = to_html(prose("Pearson's test of `<a>` has s == 'x`y`' in `b`."))
    assert (
        html == "Pearson&#x27;s test of <code>&lt;a&gt;</code> has s == &#x27;x`y`&#x27; in <code>b</code>."
    )


@pytest.mark.parametrize(
    ("value", "metric", "text"),
    [
        (0.9999996, "accuracy", "99.99996%"),
        (12345678.9, "mean", "12,345,679"),
        (1200.0, "mean", "1,200"),
        (2.9e-172, "p_value", "2.9e-172"),
        (None, "precision", "–"),
    ],
)
def test_numbers_are_rounded_for_display(value: float | None, metric: str, text: str) -> None:
    assert number_text(value, metric) == text
