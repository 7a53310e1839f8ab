"""The rules that sentences rely on. A method states those that it needs, once."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.sentences import Explanation


def convention_sentences(explanations: Collection[Explanation]) -> Iterator[str]:
    """Yields the rules for these outputs."""
    terms = [term for explanation in explanations for term in explanation.terms]
    functions = {term.function for term in terms if isinstance(term, t.Apply | t.Statistic)}
    statistics = [term for term in terms if isinstance(term, t.Statistic)]
    if any(explanation.names for explanation in explanations):
        yield "A name in [brackets] is only a label that the author chose: go by its definition."
    if any(isinstance(term, t.Apply | t.Subset) for term in terms):
        yield (
            "A formula on a missing value is missing. A test on one is unknown, neither true nor false, "
            "so it is not met: a filter leaves that row out."
        )
    if functions & {"least", "greatest"} or any(statistic.arg for statistic in statistics):
        yield "Statistics skip missing values. Without values, a count or total is 0 and the others are missing."
    if "fraction" in functions:
        yield "In a fraction of rows, a row whose test is unknown still counts towards the whole."
    if any(statistic.partition for statistic in statistics):
        yield "Among rows with the same value, missing counts as a value of its own."
    if "quantile" in functions:
        yield "A median or quantile that falls between two values is interpolated."
    if "/" in functions:
        yield "A division by 0 gives a missing value or no result at all; the exact steps say which."
    if "round_even" in functions:
        yield "Rounding takes halves to the even digit (2.5 to 2, 3.5 to 4), unless stated."
    if "signed_text" in functions:
        yield "A rounded number as text shows all those decimals, and keeps its minus sign if it rounds to 0."
    if any(isinstance(term, t.Statistic | t.Limited) and term.order for term in terms) or any(
        block.order for explanation in explanations for block in explanation.translation.blocks
    ):
        yield "Sorting puts missing values last and keeps tied rows in file order, unless stated."
