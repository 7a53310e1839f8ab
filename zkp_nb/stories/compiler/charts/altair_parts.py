"""Splits an author's chart of Altair into its subplots, and each subplot into its marks, rules and labels."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import Final, Literal

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.stories.compiler.charts.altair_plots import Chain, Step, channel_of, encodings_of
from zkp_nb.stories.compiler.charts.arguments import Arguments
from zkp_nb.stories.compiler.charts.canvas import Axes
from zkp_nb.stories.compiler.charts.reference_lines import add_line
from zkp_nb.stories.compiler.charts.styling import NO_COLOURS, is_typed
from zkp_nb.stories.compiler.charts.variables import table_of
from zkp_nb.stories.compiler.compilation import Origin
from zkp_nb.stories.compiler.objects.values import is_constant
from zkp_nb.stories.compiler.shown.log import LOG

_CONCATS: Final = ("concat", "hconcat", "vconcat")
_AGGREGATES: Final = {"average": "mean", "mean": "mean", "median": "median", "min": "min", "max": "max"}


def subplots_of(chain: Chain) -> Iterator[list[Chain]]:
    """Yields the layers of each subplot. The calls on a compound chart become calls on each of its parts."""
    places = [place for place, step in enumerate(chain.steps) if step.name in ("layer", *_CONCATS)]
    if not places:
        yield [chain]
        return
    name, operands, options = chain.steps[places[-1]]
    parts = [part for part in map(LOG.get().meaning_of, operands) if isinstance(part, Chain)]
    later = [Step("properties", (), options), *chain.steps[places[-1] + 1 :]]
    # Layers on different scales cannot be drawn as one chart.
    is_rescaled = name == "layer" and any(step.name.startswith("resolve") for step in later)
    if not parts or len(parts) < len(operands) or is_rescaled:
        yield [chain]
        return
    if name != "layer":
        later = [_with_figure_title(step) for step in later if not step.name.startswith("resolve")]
    subplots = [layers for part in parts for layers in subplots_of(Chain([*part.steps, *later]))]
    if name != "layer":
        yield from subplots
        return
    layers = [layer for own in subplots for layer in own]
    # Such layers cover each other, while the reader's program would stack them.
    is_covered = sum(mark_of(layer) in ("mark_bar", "mark_area") for layer in layers) > 1
    yield [chain] if is_covered else layers


def _with_figure_title(step: Step) -> Step:
    if step.name != "properties":
        return step
    options = {"figure_title" if name == "title" else name: value for name, value in step.options.items()}
    return step._replace(options={name: value for name, value in options.items() if name != "spacing"})


def mark_of(chain: Chain) -> str:
    """The name of the last call that sets its mark, such as `mark_rule`."""
    return next((step.name for step in reversed(chain.steps) if step.name.startswith("mark_")), "")


def colour_origin_of(chain: Chain) -> Origin:
    """Which columns its colours show is read from its specification, so only their constants matter here."""
    options: list[tuple[str, object]] = list(encodings_of(chain).items())
    for name, args, given in chain.steps[1:]:
        if name.startswith(("mark_", "configure")):
            options += [("", args), *given.items()]
    styles = {name: value for name, value in options if name not in NO_COLOURS}
    if not is_typed([value for name, value in options if name not in NO_COLOURS]):
        return "data"
    return "typed" if styles.keys() & {"color", "fill", "stroke"} else "default"


def add_rules(axes: Axes, chain: Chain) -> None:
    """Notes a layer of rules as reference lines, or else as annotations."""
    encodings = {name: value for name, value in encodings_of(chain).items() if name != "tooltip"}
    channels = {name: value for name, value in encodings.items() if _first_step(value).name != "value"}
    axis: Literal["x", "y"] = "x" if "x" in channels else "y"
    if channels.keys() != {axis} or any(step.name.startswith("transform") for step in chain.steps):
        axes.change("chart", "omitted", "annotations")
        return
    has_typed_style = colour_origin_of(chain) != "data"
    value = _value_of(channels[axis], _data_of(chain))
    add_line(axes, axis, value, None, has_typed_style=has_typed_style, is_on_all_panels=True)


def _first_step(value: object) -> Step:
    chain = LOG.get().meaning_of(value)
    return chain.steps[0] if isinstance(chain, Chain) else Step("", (), {})


def _data_of(chain: Chain) -> object:
    data = None
    for name, args, options in chain.steps:
        if name in ("Chart", "properties"):
            arguments = Arguments(args, options)
            arguments.bind("data")
            data = arguments.take("data", data)
    return data


def _value_of(channel: object, data: object) -> object:
    """The value of a rule, as `add_line` takes it."""
    name, args, _ = _first_step(channel)
    if name.lower().endswith("datum") and args:
        return args[0] if is_constant(args[0]) else partial(table_of, [args[0]], "datum")
    return partial(_rule_table, channel, data)


def _rule_table(channel: object, data: object) -> Table:
    table = table_of(data, "data")
    encoding = channel_of(channel, table)
    column: Table = table[encoding.field]
    if not encoding.aggregate:
        return column
    if encoding.aggregate not in _AGGREGATES:
        raise Unsupported("A rule at this aggregate is not supported.", todo="Pass its value to `alt.datum`.")
    return table_of([getattr(column, _AGGREGATES[encoding.aggregate])()], "encode")
