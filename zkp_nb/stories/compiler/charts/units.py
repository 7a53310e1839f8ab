"""Tells the unit of an axis from the labels that its format gives to two numbers.

`"{x:.0%}"`, `PercentFormatter(1)` and `lambda x, _: f"{100 * x}%"` all label 3 as 300%, so their unit is `share`.
"""

from __future__ import annotations

import operator
import re
from collections.abc import Callable
from types import FunctionType, SimpleNamespace
from typing import Final, NamedTuple, cast

from zkp_nb.formats.methods.looks import Unit
from zkp_nb.stories.compiler.charts.arguments import Arguments
from zkp_nb.stories.compiler.objects.values import HOOKS, is_constant, is_script_function
from zkp_nb.stories.compiler.shown.log import LOG

_SAMPLES: Final = (3_000_000, 8_000_000)
_LABEL: Final = re.compile(r"\\?([$€£¥₹]?) ?([0-9][0-9,]*(?:\.[0-9]+)?) ?([kKM]?) ?([%$€£¥₹]?)")
_MULTIPLES: Final = {"": 1, "k": 1e3, "K": 1e3, "M": 1e6}
_D3_FORMAT: Final = re.compile(r"(\$?),?(?:\.[0-9]+)?~?([%dfs]?)")


class _Returned(Exception):
    """Carries the value of a `return`, which the rewritten script hands to a hook."""


def _return(_: str, value: object) -> None:
    raise _Returned(value)


def _run_body(body: Callable[[], object]) -> object:
    try:
        return body()
    except _Returned as returned:
        return returned.args[0]


_PLAIN_HOOKS: Final = SimpleNamespace(
    attribute=lambda text, name: {"format": text.format}[name],
    call=operator.call,
    format_field=lambda value, _, spec: format(value, spec),
    function=_run_body,
    join_strings=lambda *parts: "".join(parts),
    jump=_return,
    load=lambda value: value,
    operate=lambda name, *operands: getattr(operator, name)(*operands),
)
_PLAIN_BUILTINS: Final = {HOOKS: _PLAIN_HOOKS, "format": format, "int": int, "round": round, "str": str}


class TickFormat(NamedTuple):
    """What a formatter or a list of formatted ticks means. Its unit is None if it does more than add one."""

    unit: Unit | None


def formatter_unit(formatter: object) -> Unit | None:
    """The unit of an argument of `set_major_formatter`."""
    if isinstance(meaning := LOG.get().meaning_of(formatter), TickFormat):
        return meaning.unit
    if isinstance(formatter, str):
        return _unit_of(lambda tick: formatter.format(x=tick, pos=0))
    return _unit_of(lambda tick: _call_isolated(formatter, tick, 0))


def ticker_format(name: str, arguments: Arguments) -> TickFormat:
    """That of a class in `matplotlib.ticker`."""
    if name == "PercentFormatter" and is_constant([arguments.args, arguments.options]):
        arguments.bind("xmax decimals symbol")
        whole = cast("float", arguments.take("xmax", 100))
        symbol = arguments.options.get("symbol", "%")
        return TickFormat(_unit_of(lambda tick: f"{100 * tick / whole}{symbol}"))
    given = next(iter([*arguments.args, *arguments.options.values()]), None)
    if name == "FormatStrFormatter" and isinstance(given, str):
        return TickFormat(_unit_of(lambda tick: given % tick))
    return TickFormat(formatter_unit(given) if name in ("FuncFormatter", "StrMethodFormatter") else None)


def comprehension_format(element: object) -> TickFormat:
    """That of `[f"{tick}%" for tick in ax.get_yticks()]`, given the function for one iteration's entries."""
    return TickFormat(_unit_of(lambda tick: "".join(cast("list[str]", _call_isolated(element, tick)))))


def d3_unit(spec: object) -> Unit | None:
    """The unit of a format of plotly or Altair."""
    parts = _D3_FORMAT.fullmatch(spec) if isinstance(spec, str) else None
    if not parts:
        return None
    return "share" if parts[2] == "%" else cast("Unit", parts[1])


def affix_unit(affix: object) -> Unit | None:
    """The unit of a text before or after each tick."""
    return _unit_of(lambda tick: f"{tick}{affix.strip()}") if isinstance(affix, str) else None


def _call_isolated(function: object, *args: int) -> object:
    """Runs a function without the script's variables and the compiler's hooks, so that it can change neither."""
    if not (isinstance(function, FunctionType) and is_script_function(function)):
        return None
    return FunctionType(function.__code__, {"__builtins__": _PLAIN_BUILTINS})(*args)


def _unit_of(label_of: Callable[[int], object]) -> Unit | None:
    try:
        first, second = (_unit_in(str(label_of(tick)), tick) for tick in _SAMPLES)
    except ArithmeticError, AttributeError, LookupError, NameError, RecursionError, TypeError, ValueError:
        return None
    return first if first == second else None


def _unit_in(label: str, tick: int) -> Unit | None:
    parts = _LABEL.fullmatch(label)
    if not parts:
        return None
    prefix, digits, multiple, suffix = parts.groups()
    factor = float(digits.replace(",", "")) * _MULTIPLES[multiple] / tick
    sign = prefix + suffix
    if sign == "%" and factor == 100:
        return "share"
    return cast("Unit", sign) if factor == 1 and len(sign) <= 1 else None
