"""Notes what a call shows, or what showing its result would mean. The compiler has made the call itself."""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import PurePath
from typing import Final, NamedTuple

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.symbolic import Symbolic, ignore
from zkp_nb.stories.compiler.charts.arguments import keeps_looks
from zkp_nb.stories.compiler.charts.observing import observe_chart_call, observe_display
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.loops import visit
from zkp_nb.stories.compiler.conventions.containers import joined
from zkp_nb.stories.compiler.conventions.rich_text import without_markup
from zkp_nb.stories.compiler.conventions.summaries import DROPPED_PARTS, summary_table
from zkp_nb.stories.compiler.file_access.files import OpenFile, path_of
from zkp_nb.stories.compiler.objects.containers import entries_of
from zkp_nb.stories.compiler.objects.values import Choice, Foreign, is_open
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.log import LOG, Piece
from zkp_nb.stories.compiler.shown.pieces import attempt, field_pieces, format_pieces, is_model, pieces_of
from zkp_nb.stories.compiler.shown.styles import Styled, table_text
from zkp_nb.stories.compiler.shown.tables import DEFAULTS, WHOLE, tabulate

_HIDING_MARKUP: Final = re.compile(r"<!--|<script|<style|<[^>]*(style=|hidden)", re.IGNORECASE)


class Member(NamedTuple):
    """An attribute that the script has read, such as `frame.info`, and may call next."""

    owner: object
    name: str


@dataclass(frozen=True)
class Call:
    """A call that has returned. `owner` is None unless the function is a method."""

    name: str
    owner: object
    args: Sequence[object]
    options: Mapping[str, object]
    result: object


def observe_call(
    function: object, args: Sequence[object], options: Mapping[str, object], result: object
) -> None:
    """Handles any call of the script."""
    member = LOG.get().meaning_of(function)
    if isinstance(member, Member):
        call = Call(member.name, member.owner, args, options, result)
        if isinstance(member.owner, Styled):
            member.owner.calls.append((member.name, args, options))
            LOG.get().remember(result, member.owner)
        else:
            METHODS[member.name](call)
        return
    name = _function_name(function)
    observe_chart_call(function, args, options, result)
    if handle := _FUNCTIONS.get(name):
        handle(Call(name, None, args, options, result))


def _function_name(function: object) -> str:
    """The name of a built-in function, or of one that only shows things. Otherwise empty."""
    if isinstance(function, Foreign):
        # Among the libraries that only show things, rich has such a function, and its consoles such a method.
        if function.is_display and function.name == "print":
            return "rich.print"
        return (
            function.name if function.is_display and function.name not in ("str", "format", "print") else ""
        )
    builtins = current().code.builtins
    return next(
        (name for name in ("print", "display", "str", "repr", "format") if builtins[name] is function), ""
    )


def note_text(text: object, compute: Callable[[], Iterable[Piece]]) -> None:
    """Remembers the pieces of a string that depends on the data."""
    if isinstance(text, Symbolic) and not any(join.kind == "callback" for join in current().control.stack):
        LOG.get().remember(text, attempt(compute))


def display_value(value: object) -> None:
    """`display(value)`, or the value of a cell."""
    log = LOG.get()
    observe_display(value)
    is_explained = isinstance(log.meaning_of(value), list | Styled)
    if isinstance(value, Choice) and not is_explained:
        flow.for_option(value, display_value)
    elif is_explained or not (value is None or (isinstance(value, Foreign) and value.is_display)):
        log.show("value", pieces_of(value, is_quoted=True), is_markdown=id(value) in log.markdown)


def _clear(_: Call) -> None:
    log = LOG.get()
    log.cleared_cells.add(log.statement.cell)


def _display(call: Call) -> None:
    if call.name == "pprint" and (call.args[1:] or call.options.keys() & {"depth", "stream"}):
        return
    for value in call.args[:1] if call.name == "pprint" else call.args:
        display_value(value)


def _print(call: Call) -> None:
    separator = call.options.get("sep")
    end = call.options.get("end")
    pieces = joined(map(pieces_of, call.args), pieces_of(" " if separator is None else separator))
    file = call.options.get("file")
    is_rich = call.name == "rich.print"
    if is_rich and file is not None:
        return  # rich wraps the lines of a file, so its text is not known.
    if is_rich and call.options.get("markup") is not False:
        pieces = without_markup(pieces)
    _write(file, pieces + pieces_of("\n" if end is None else end), is_new=is_rich)


def _write(file: object, pieces: Sequence[Piece], *, is_new: bool = False) -> None:
    log = LOG.get()
    if isinstance(file, OpenFile) and (file.path.suffix == ".log" or str(file.path) == os.devnull):
        return
    if isinstance(file, OpenFile):
        log.remember(file, None)
        encoding = (file.encoding or "utf-8") if file.mode.strip("t") in ("w", "x") else None
        log.encodings.setdefault(file.path, {})[id(file)] = encoding
        log.show("file", pieces, file.path)
    elif file is None or (isinstance(file, Foreign) and file.name == "stdout"):
        log.show("text", pieces, is_new=is_new)


def _write_method(call: Call) -> None:
    file = call.owner
    if isinstance(file, PurePath) and (path := path_of(file)):
        file = OpenFile(path, "w", str(call.options.get("encoding", [*call.args, "utf-8"][1])))
    if not call.args or not isinstance(file, Foreign):
        return
    texts = entries_of(call.args[0]) if call.name == "writelines" else call.args[:1]
    visit(texts, lambda text: _write(file, pieces_of(text)))


def _summarize(call: Call) -> None:
    def compute() -> list[Piece]:
        ignore({name: value for name, value in call.options.items() if value is not True}, "memory_usage")
        table = tabulate(summary_table(call.owner, call.name), {**DEFAULTS, **WHOLE})
        return [table._replace(dropped_parts=(DROPPED_PARTS[call.name],))]

    if isinstance(call.owner, Symbolic) and not (isinstance(call.owner, Foreign) and call.owner.is_display):
        LOG.get().show("value", attempt(compute))


def _model_summary(call: Call) -> None:
    def compute() -> list[Piece]:
        ignore(call.options, "title yname slim")
        return pieces_of(call.owner)

    if is_model(call.owner):
        note_text(call.result, compute)


def _table_text(call: Call) -> None:
    table, *others = call.args or [None] if call.owner is None else [call.owner, *call.args]
    if isinstance(call.result, Foreign) and not (others and call.owner is not None):
        note_text(call.result, lambda: [table_text(call.name, table, call.options)])


def _convert(call: Call) -> None:
    """`str(value)` and its like."""
    if call.args:
        spec = call.args[1] if call.name == "format" and call.args[1:] else ""
        note_text(call.result, partial(field_pieces, call.args[0], "r" if call.name == "repr" else "", spec))


def _markup(call: Call) -> None:
    """`Markdown` and `HTML` are shown by their source text, unless a browser may hide a part of that."""

    def compute() -> list[Piece]:
        pieces = pieces_of(call.args[0])
        if any(isinstance(piece, str) and _HIDING_MARKUP.search(piece) for piece in pieces):
            raise Unsupported(
                "Its markup may hide some of its text.", todo="Remove comments, scripts and styles."
            )
        return pieces

    note_text(call.result, compute)
    log = LOG.get()
    # Only a story is drawn as an article. An agreement keeps its id.
    if call.name == "Markdown" and keeps_looks() and log.meaning_of(call.result) is not None:
        log.markdown.add(id(call.result))


def _format(call: Call) -> None:
    if isinstance(call.owner, str):
        note_text(call.result, partial(format_pieces, call.owner, call.args, call.options))


def _join(call: Call) -> None:
    separator = call.owner
    items = call.args[0] if call.args else None
    if isinstance(separator, str) and isinstance(items, list | tuple) and not is_open(items):
        note_text(call.result, lambda: joined(map(pieces_of, items), [separator]))


def _same_text(call: Call) -> None:
    if isinstance(LOG.get().meaning_of(call.owner), list):
        note_text(call.result, partial(pieces_of, call.owner))


_FUNCTIONS: Final[dict[str, Callable[[Call], None]]] = {
    **dict.fromkeys(("print", "rich.print"), _print),
    "clear_output": _clear,
    "tabulate": _table_text,
    **dict.fromkeys(("display", "pprint"), _display),
    **dict.fromkeys(("str", "repr", "format"), _convert),
    **dict.fromkeys(("Markdown", "HTML"), _markup),
}
METHODS: Final[dict[str, Callable[[Call], None]]] = {
    "format": _format,
    "join": _join,
    "as_text": _same_text,
    **dict.fromkeys(("write", "writelines", "write_text"), _write_method),
    **dict.fromkeys(("info", "print_summary"), _summarize),
    **dict.fromkeys(("summary", "summary2"), _model_summary),
    **dict.fromkeys(("to_string", "to_markdown", "to_html", "to_latex"), _table_text),
}
