"""Compares the numbers in a cell of a confirmed notebook with those that plain Python shows."""

from __future__ import annotations

import html
import math
import re
from collections.abc import Sequence
from decimal import Decimal
from typing import Final

from drawn_numbers import MIME_TYPE, plotly_numbers
from nbformat import NotebookNode

NUMBER: Final = re.compile(r"(?<![\w.])-?\d+(?:,\d{3}(?!\d))*(?:\.\d+)?(?:e[-+]?\d{1,3})?")
MARKUP: Final = re.compile(r"<(style|script)\b.*?</\1>|<[^>]*>", re.DOTALL)
SHAPE: Final = re.compile(r"\[\d+ rows x \d+ columns\]")
RELATIVE_TOLERANCE: Final = Decimal("1e-9")
SCIENTIFIC_FROM: Final = 10**6
"""pandas may round a number of this size to seven digits, as in 2.275661e+06."""

PROVEN_DECIMALS: Final = 9
"""A reader gets this many decimals of an approximate figure without a format, such as a square root."""

FEWEST_PROVEN_DECIMALS: Final = 6
"""A figure with a larger error, such as a test statistic, is rounded further."""

NEAR_ZERO: Final = re.compile(r"«0 ± (\de-\d+)»")

UNCOMPARED_KINDS: Final = ("chart", "file")
"""The plain notebook does not have the numbers of these results as text."""


def confirmed_outputs(cell: NotebookNode) -> list[NotebookNode]:
    """The outputs that the check marked as confirmed."""
    return [
        output
        for output in cell.outputs
        if output.get("metadata", {}).get("zkp", {}).get("status") == "confirmed"
    ]


def wrong_numbers(confirmed: NotebookNode, plain: NotebookNode) -> list[str]:
    """The confirmed numbers that occur nowhere in the plain cell. Their order is not compared."""
    expected = {number for output in plain.outputs for number in numbers_in(visible_text(output))}
    rounded = {Decimal(f"{number:.{PROVEN_DECIMALS}f}") for number in expected}
    return [
        str(number)
        for output in confirmed_outputs(confirmed)
        if output.metadata.zkp.kind not in UNCOMPARED_KINDS
        for number in numbers_in(without_met_bounds(published_text(output), expected))
        if number not in rounded and not any(is_shown_as(number, shown) for shown in expected)
    ]


def without_met_bounds(text: str, expected: set[Decimal]) -> str:
    """The text without each figure such as 0 ± 1e-9 whose range has an expected number."""
    least = min(map(abs, expected), default=Decimal("inf"))
    return NEAR_ZERO.sub(lambda bound: "" if least <= Decimal(bound[1]) else bound[0], text)


def published_text(output: NotebookNode) -> str:
    """The figures and tables of a confirmed output. Our notes around them have numbers of their own."""
    lines = output.data["text/plain"].split("\n")
    return "\n".join(line for line in lines if line.startswith((">", "|")))


def drawn_in(cell: NotebookNode) -> list[float]:
    """The numbers of a cell's charts. For plotly and Altair, those before any aggregation in the browser."""
    numbers: list[float] = []
    for data in (output.get("data", {}) for output in cell.outputs):
        numbers += data.get(MIME_TYPE, ())
        numbers += plotly_numbers(data.get("application/vnd.plotly.v1+json", {}).get("data", []))
        numbers += map(float, numbers_in(data.get("text/html", "").partition('"datasets"')[2]))
    return numbers


def missing_values(values: Sequence[float], plain: Sequence[float]) -> list[float]:
    """The published values that the plain ones lack, to six decimals. A bar of height 0 may not be drawn."""
    distinct = {0, *plain}
    return [
        value
        for value in values
        if value not in distinct and not any(math.isclose(value, other, abs_tol=1e-6) for other in distinct)
    ]


def visible_text(output: NotebookNode) -> str:
    """An output's text. A styled table has its numbers only in HTML, and a picture has none."""
    data = output.get("data", {})
    if "image/png" in data:
        return ""
    page = html.unescape(MARKUP.sub(" ", data.get("text/html", "")))
    return "\n".join(
        [output.get("text", ""), data.get("text/plain", ""), data.get("text/markdown", ""), page]
    )


def numbers_in(text: str) -> list[Decimal]:
    """The numbers in a text, without the shape that pandas prints below a shortened table."""
    return [Decimal(digits.replace(",", "")) for digits in NUMBER.findall(SHAPE.sub("", text))]


def is_shown_as(number: Decimal, shown: Decimal) -> bool:
    """Whether the number rounds to the shown one, or differs only by the error of float arithmetic."""
    exponent = int(shown.as_tuple().exponent)
    if exponent == 0 and abs(shown) < SCIENTIFIC_FROM:
        # Otherwise the row label 0 would match every small fraction.
        return number == shown
    half_a_digit = Decimal("0.5").scaleb(exponent)
    own_exponent = int(number.as_tuple().exponent)
    if exponent < own_exponent <= -FEWEST_PROVEN_DECIMALS:
        half_a_digit += Decimal("0.5").scaleb(own_exponent)
    return abs(number - shown) <= max(half_a_digit, abs(shown) * RELATIVE_TOLERANCE)
