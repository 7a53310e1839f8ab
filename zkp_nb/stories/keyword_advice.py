"""Gives a caller in Python advice with keyword arguments, where the command line has options."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from functools import partial, wraps
from inspect import Parameter, signature
from typing import Final, ParamSpec, TypeVar

from zkp_nb.errors import ZkpError
from zkp_nb.util.modules import imported
from zkp_nb.util.reasons import as_reason, edit_parts

_Parameters = ParamSpec("_Parameters")
_Result = TypeVar("_Result")

_FILE: Final = r"'[^']*'|\S+\.\w+"
_ADVICE: Final = re.compile(
    r"`[^`]*`"  # A quoted name or command stays as it is.
    rf"|(?P<files>--public (?:{_FILE})(?: --public (?:{_FILE}))*)"
    r"|(?<!\S)--(?P<option>[a-z]+(?:-[a-z]+)*)(?: (?P<value>[A-Z]+|[0-9]+|public)\b)?"
)


def with_keywords(text: str, function: Callable[..., object]) -> str:
    """The text with that function's keywords in place of options, unless a command is running."""
    if as_reason(text).code == "about-command":
        return text
    click = imported("click")
    if click and click.get_current_context(silent=True):
        return text
    parameters = signature(function).parameters
    return edit_parts(text, partial(_ADVICE.sub, lambda match: _keyword_for(match, parameters)))


def advising_keywords(function: Callable[_Parameters, _Result]) -> Callable[_Parameters, _Result]:
    """Applies `with_keywords` to the errors of a function."""

    @wraps(function)
    def call(*args: _Parameters.args, **keywords: _Parameters.kwargs) -> _Result:
        try:
            return function(*args, **keywords)
        except ZkpError as error:
            error.what = with_keywords(error.what, function)
            error.todo = with_keywords(error.todo, function)
            if hasattr(error, "lines"):
                error.lines = [with_keywords(line, function) for line in error.lines]
            raise

    return call


def _keyword_for(match: re.Match[str], parameters: Mapping[str, Parameter]) -> str:
    if match["files"]:
        names = [name.strip("' ") for name in match["files"].split("--public")[1:]]
        return f"public={names}"
    option = (match["option"] or "").replace("-", "_")
    name = next(
        (name for name in (option, f"{option}s", option.removeprefix("no_")) if name in parameters), None
    )
    if name is None:
        return match[0]
    default = parameters[name].default
    if isinstance(default, bool):
        return f"{name}={not default}"
    value = '"public"' if match["value"] == "public" else match["value"] or ""
    return f"{name}=[{value}]" if value and default == () else f"{name}={value}"
