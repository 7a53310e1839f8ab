"""Gives each problem of a Python script a rewrite that applies to it."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from zkp_nb.compiler.compilation import Problem, ProblemCode

WAY_OUT: Final = (
    "Leave out what needs it, or compute it beforehand as a column of the data, which no proof covers."
)

_ADVICE_IN_CAUSE: Final = re.compile(
    r"(?<=\.) (?=(?:Use|Give|Put|Write|List|Name|Convert|Select|Read|Call|Change|Leave|Add|Pass|Make|Fit) )"
)
"""An unknown column has only one text, which may end in advice."""

EQUIVALENTS: Final = {
    "gmean": "np.exp(np.log(x).mean())",
    "hmean": "1 / (1 / x).mean()",
    "autocorr": "x.corr(x.shift())",
    "norm": "np.sqrt((x**2).sum())",
}
"""What to write for a function of a column of positive numbers, with its default options."""

_BY_CODE: Final[Mapping[ProblemCode, str]] = {"invalid-python": "Correct the line."}

_REWRITES: Final = (
    (r"`ewm`", "Use a window of rows instead, such as `x.rolling(3).mean()`."),
    (r"^`bincount` is not", "Use `x.value_counts().sort_index()`, which leaves out counts of 0."),
    (
        r"^`(numpy\.)?random\.",
        "A method has no random numbers. Select rows by a column, such as `x % 5 == 0`.",
    ),
    (r"from `memory_usage`", "Nothing needs to change."),
)
_DEFAULT_REWRITES: Final = (
    (r"^This format is not", "Give a fixed number of decimals, such as `.2f`."),
    (
        r"^`unique` is not|^A single value is needed",
        "A cell cannot hold a list. Use `value_counts()` or `nunique()`.",
    ),
    (
        r"^Periods and bins can become columns",
        "Name the bins with `labels`, or convert periods with `astype(str)`.",
    ),
    (r"with these arguments\.$", f"Try it without optional arguments, one operation at a time. {WAY_OUT}"),
)


def with_advice(problem: Problem) -> Problem:
    """The problem with the most specific rewrite that is known."""
    cause = problem.cause
    rewrite = problem.rewrite or _BY_CODE.get(problem.code, "")
    if not rewrite:
        cause, *sentences = _ADVICE_IN_CAUSE.split(cause)
        rewrite = " ".join(sentences)
    function = re.match(r"`(?:scipy\.stats\.(?!norm))?(\w+)` is not supported", cause)
    if function and function[1] in EQUIVALENTS:
        rewrite = f"For a column `x` of positive numbers, write `{EQUIVALENTS[function[1]]}`."
    known = _REWRITES if rewrite else (*_REWRITES, *_DEFAULT_REWRITES)
    rewrite = next((text for pattern, text in known if re.search(pattern, cause)), rewrite or WAY_OUT)
    return replace(problem, cause=cause, rewrite=rewrite)
