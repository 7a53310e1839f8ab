"""Gives each problem of a Python script a rewrite that applies to it, by the code of its reason."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.util.reason_kinds import ReasonCode
from zkp_nb.util.reasons import Reason, as_reason

WAY_OUT: Final = (
    "Leave out what needs it, or compute it beforehand as a column of the data, which no proof covers."
)

_AUTHORS_WAY_OUT: Final = (
    "If the figure summarises a value for each row, such as a prediction, put those values in a column, "
    "and aggregate it with pandas or polars."
)
"""Unlike an analyst, an author need not write such a column to a file."""

PUBLIC_IN_NOTEBOOK: Final = (
    "In a notebook, the option goes on a line `%zkp_marks --public FILE`, after `%load_ext zkp_nb`."
)
_NO_LIST: Final = "A cell cannot hold a list. Use `value_counts()` or `nunique()`."

EQUIVALENTS: Final = {
    "gmean": "np.exp(np.log(x).mean())",
    "hmean": "1 / (1 / x).mean()",
    "autocorr": "x.corr(x.shift())",
    "norm": "np.sqrt((x**2).sum())",
}
"""What to write for a function of a column of positive numbers, with its default options."""

_BY_SUBJECT: Final = {
    "bincount": "Use `x.value_counts().sort_index()`, which leaves out counts of 0.",
    "ewm": "Use a window of rows instead, such as `x.rolling(3).mean()`.",
    "memory_usage": "Nothing needs to change.",
}
"""These replace the rewrite that a problem has."""

_BY_CODE: Final[Mapping[ReasonCode, str]] = {
    "several-values": _NO_LIST,
    "unlabelled-bins": "Name the bins with `labels`, or convert periods with `astype(str)`.",
    "unsupported-format": "Give a fixed number of decimals, such as `.2f`.",
}
"""These are for a problem without a rewrite."""


def with_advice(problem: Problem, script: Script) -> Problem:
    """The problem with the most specific rewrite that is known, for the person who compiles this script."""
    reason = as_reason(problem.cause)
    own = " ".join(filter(None, [reason.rewrite, problem.rewrite]))
    rewrite = _rewrite_for_subject(reason) or own or _default_rewrite(problem, script)
    if reason.code == "fitted-model" and script.mode.allows_unproven:
        rewrite = _AUTHORS_WAY_OUT
    if script.is_copy and (reason.code == "public-option" or problem.code == "needs-public-file"):
        rewrite = f"{rewrite} {PUBLIC_IN_NOTEBOOK}"
    return replace(problem, cause=reason.cause, rewrite=rewrite)


def _rewrite_for_subject(reason: Reason) -> str:
    if reason.subject.startswith(("random.", "numpy.random.")):
        return "A method has no random numbers. Select rows by a column, such as `x % 5 == 0`."
    function = reason.subject.removeprefix("scipy.stats.")
    is_distribution = reason.subject == "scipy.stats.norm"
    if reason.code == "unsupported-name" and function in EQUIVALENTS and not is_distribution:
        return f"For a column `x` of positive numbers, write `{EQUIVALENTS[function]}`."
    return _BY_SUBJECT.get(reason.subject, "")


def _default_rewrite(problem: Problem, script: Script) -> str:
    reason = as_reason(problem.cause)
    way_out = _AUTHORS_WAY_OUT if script.mode.allows_unproven else WAY_OUT
    if problem.code == "invalid-python":
        return "Correct the line."
    if reason.subject == "unique":
        return _NO_LIST
    if reason.code == "missing-label":
        return f"Check its spelling, and add it to {'the data' if script.is_copy else 'the dummy data'}."
    if reason.code == "unsupported-call":
        return f"Try it without optional arguments, one operation at a time. {way_out}"
    return _BY_CODE.get(reason.code, way_out)
