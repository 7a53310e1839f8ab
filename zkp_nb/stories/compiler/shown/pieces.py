"""Splits the text of a value into fixed text, single values and tables."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from pathlib import PurePath
from string import Formatter

import numpy as np
import pandas as pd

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.notebook import NumberFormat
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.formatting import conversions_of
from zkp_nb.frontends.pandas.loops import Turns
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.control_flow.merging import is_scalar
from zkp_nb.stories.compiler.conventions.containers import container_pieces
from zkp_nb.stories.compiler.conventions.summaries import DROPPED_PARTS
from zkp_nb.stories.compiler.conventions.variables import model_decimals, model_table
from zkp_nb.stories.compiler.libraries.library_calls import LibraryError, settle
from zkp_nb.stories.compiler.objects.values import Choice, Items, is_constant, is_open
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.formats import format_col
from zkp_nb.stories.compiler.shown.log import LOG, Piece, Tabulated
from zkp_nb.stories.compiler.shown.styles import Styled
from zkp_nb.stories.compiler.shown.tables import DEFAULTS, WHOLE, single_option, tabulate


def attempt(compute: Callable[[], Iterable[Piece]]) -> list[Piece]:
    """The pieces, or one unknown piece. Showing a value must not change how the script goes on."""
    session = current()
    try:
        return [*compute()]
    except ZkpError as error:
        return [session.unknown(error.what, error.todo)]
    except Exception, LibraryError:  # noqa: BLE001 - stand-ins raise whatever Python does for an unknown argument.
        return [session.unknown("Showing this form is not supported.", "Show a table or a number.")]


def pieces_of(value: object, spec: str = "", *, is_quoted: bool = False) -> list[Piece]:
    """The pieces of `format(value, spec)`, or with `is_quoted` of `repr(value)`."""
    return attempt(partial(_pieces_of, value, spec, is_quoted))


def _pieces_of(value: object, spec: str, is_quoted: bool) -> Sequence[Piece]:
    meaning = LOG.get().meaning_of(value)
    if isinstance(meaning, Styled):
        return [meaning.tabulated()]
    if isinstance(meaning, list) and not spec:
        return ["'", *meaning, "'"] if is_quoted and isinstance(value, Scalar) else meaning
    if isinstance(value, Choice):
        return _pieces_of(single_option(value), spec, is_quoted)
    if isinstance(value, Unknown):
        return [Unknown(current().reason(value.reason))]
    if isinstance(value, Scalar):
        return [format_col(value.col, spec)._replace(is_quoted=is_quoted)]
    if isinstance(value, Turns):
        raise Unsupported(
            "These rows or groups cannot be shown as one value.", todo="Show their table instead."
        )
    if isinstance(value, Items):
        raise Unsupported("An iterator shows none of its values.", todo="Make a list of it.")
    if is_open(value):
        return [tabulate(settle(value))]
    if is_model(value):
        return [_model_summary(value)]
    if isinstance(value, Symbolic):
        return [tabulate(value)]
    if isinstance(value, np.ndarray | np.generic | pd.Index):
        value = value.tolist()
    if isinstance(value, list | tuple | dict):
        return [*container_pieces(value, partial(pieces_of, is_quoted=True))]
    if is_scalar(value) or isinstance(value, PurePath):
        return [repr(value) if is_quoted else format(value, spec)]
    raise Unsupported(
        f"An object of the class `{type(value).__name__}` cannot be shown.",
        todo="If it presents figures, show them as a table, "
        "or draw them with pandas, matplotlib, seaborn, plotly or Altair.",
    )


def _model_summary(results: object) -> Tabulated:
    """Each column has a format, so that no zeros pad it beyond the digits of the summary."""
    table = tabulate(model_table(results), {**DEFAULTS, **WHOLE})
    formats = {name: NumberFormat(spec=f".{model_decimals(results, name)}f") for name in table.frame.columns}
    return table._replace(
        part=table.part.model_copy(update={"formats": formats}), dropped_parts=(DROPPED_PARTS["summary"],)
    )


def estimates_of(summary: object) -> list[Piece]:
    """The pieces of `summary.tables[1]`, which has no header to lose."""
    pieces = pieces_of(summary)
    return [piece._replace(dropped_parts=()) if isinstance(piece, Tabulated) else piece for piece in pieces]


def is_model(value: object) -> bool:
    """Whether it stands for a fitted regression."""
    return isinstance(value, Symbolic) and hasattr(type(value), "params") and hasattr(type(value), "conf_int")


def field_pieces(value: object, conversion: str, spec: object) -> list[Piece]:
    """The pieces of a field such as `{value!r:spec}`."""
    if not isinstance(spec, str) or "{" in spec or (conversion not in ("", "s") and spec):
        raise Unsupported("This format is not supported.", todo="Use a constant one, such as `.2f`.")
    if is_constant(value):
        return [format(Formatter().convert_field(value, conversion or None), spec)]
    return pieces_of(value, spec, is_quoted=conversion == "r")


def format_pieces(template: str, args: Sequence[object], named: Mapping[str, object]) -> Iterator[Piece]:
    """Yields the pieces of `template.format(*args, **named)`."""
    following = iter(args)
    for text, field, spec, conversion in Formatter().parse(template):
        yield text
        if field is not None:
            value = Formatter().get_field(field, args, named)[0] if field else next(following)
            yield from field_pieces(value, conversion or "", spec)


def percent_pieces(template: str, values: object) -> Iterator[Piece]:
    """Yields the pieces of `template % values`."""
    following = iter(values if isinstance(values, tuple) else [values])
    for text, name, spec in conversions_of(template):
        if "%" in text[:-1]:
            raise Unsupported("This format is not supported.", todo="Give the decimals, as in `%.2f`.")
        yield text
        if name is None:
            continue
        value = values[name] if name and isinstance(values, Mapping) else next(following)
        if spec.endswith("d"):
            number = settle(value)
            value = number.as_argument_of("int") if isinstance(number, Symbolic) else int(number)
        yield from field_pieces(value, "s" if spec.endswith("s") else "", "" if spec == ">s" else spec)
