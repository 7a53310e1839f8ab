"""Translates the code that made a value into plans over committed tables."""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import cache, partial
from typing import Any, Final

from zkp_nb.formats.plan.expressions import Expr, Unsupported
from zkp_nb.frontends.categories import Spread, Spreads
from zkp_nb.frontends.masking import Mask
from zkp_nb.frontends.python.aliases import history_of
from zkp_nb.frontends.python.evaluator import Evaluator, Site
from zkp_nb.frontends.python.files import called_name
from zkp_nb.frontends.python.interpreter import Interpreter
from zkp_nb.frontends.python.libraries import stand_in
from zkp_nb.frontends.python.scopes import Scope
from zkp_nb.frontends.python.slicing import Moment, Statement, analyzed_statements, last_shared_draw, needed
from zkp_nb.frontends.symbolic import CONTEXT, ClassCounter, Context, Result, Source, Symbolic, Unknown

_GUESSES: Final = ((), (False,), (True, False), (False, False))
"""Outcomes to try for the first two conditions that depend on the data."""


@dataclass(frozen=True)
class Anchor:
    """A variable, or an item of one such as `folds[0]`, held a committed table at some moment."""

    name: str
    moment: Moment
    source: Source


@dataclass(frozen=True)
class Code:
    """What ran in a session.

    Attributes:
        until: the line that is running, or that failed.
        variables: the real global variables.
        captured: the tables that cells read from files, by the number of the cell.
        any_file: a table to try for reads that nobody saw.
        published, result_rows, class_sizes, may_guess, is_written: see `Context`.
        spreads: makes `Context.spreads` for each reading.
        other_anchors: selects among all committed variables. Earlier draws from a generator need their row counts.
    """

    cells: Sequence[str]
    until: Moment
    variables: Mapping[str, Any] = field(repr=False)
    anchors: Sequence[Anchor] = ()
    captured: Mapping[int, Mapping[Site, Sequence[Source]]] = field(default_factory=dict)
    any_file: Source | None = None
    published: Container[str] = ()
    result_rows: int = 0
    spreads: Callable[[], Spreads] | None = None
    other_anchors: Callable[[Callable[[str, Moment], bool]], Sequence[Anchor]] = lambda _: ()
    class_sizes: ClassCounter | None = None
    may_guess: bool = False
    is_written: Callable[[object], bool] = lambda _: False


@dataclass(frozen=True)
class Translation:
    """One reading of the code.

    Attributes:
        computed: it may have constants that do not follow from the code's literals.
        codes, places, disclosed, spreads, weakness: see `Context`.
        masked: repeats it behind a mask.
    """

    result: Result
    computed: bool
    codes: frozenset[Expr]
    places: frozenset[Expr]
    disclosed: frozenset[Expr]
    masked: Callable[[Mask], Result] = field(repr=False, compare=False)
    spreads: Sequence[Spread] = field(default=(), repr=False)
    weakness: str = ""


def translate(
    code: Code,
    expression: str,
    labels: Sequence[Any],
    add_source: Callable[[Any, str], Source],
    mask: Mask | None = None,
) -> list[Translation]:
    """The readings of an expression after the code has run: several where the code branches on the data.

    Args:
        labels, add_source, mask: see `Context`.

    Raises:
        Unsupported: there is none. The message names the first expression that could not be followed.
    """
    found, errors = list[Translation](), list[Unsupported]()
    guessed = len(_GUESSES)
    for guesses in _GUESSES:
        if len(guesses) <= guessed:
            run = _Run(code, guesses, mask)
            try:
                found.append(run.translated(expression, labels, add_source))
            except Unsupported as error:
                errors.append(error)
            guessed = max(guessed if guesses else 0, run.interpreter.guessed)
    if not found:
        raise errors[0]
    return found


def steps_to(code: Code, expression: str) -> Iterator[tuple[int, ast.stmt | Anchor]]:
    """Yields the statements and anchors that lead to an expression, in their order and each with its cell."""
    return _Run(code, ()).steps_to(expression)


class _Run:
    def __init__(self, code: Code, guesses: Sequence[bool], mask: Mask | None = None) -> None:
        self._code, self._guesses, self._mask = code, guesses, mask
        sources = [
            *(each.source for each in code.anchors),
            *(source for sites in code.captured.values() for read in sites.values() for source in read),
        ]
        self._evaluator = Evaluator(code.variables, {name for each in sources for name in each.names})
        self._evaluator.any_file = code.any_file
        self.interpreter = Interpreter(self._evaluator, guesses)
        self._history = [(at, statement) for at, statement in history_of((*code.cells,)) if at < code.until]
        self._bound: dict[str, tuple[str, Symbolic, Result | None]] = {}

    def translated(
        self, expression: str, labels: Sequence[Any], add_source: Callable[[Any, str], Source]
    ) -> Translation:
        added: list[Source] = []

        def add(frame: Any, name: str) -> Source:
            added.append(add_source(frame, name))
            return added[-1]

        guess = cache(lambda _: self.interpreter.guess())
        context = Context(labels, add, self._real_of, self._variable, guess, self._code.published)
        context.mask = self._mask or context.mask
        context.result_rows = self._code.result_rows
        context.class_sizes = self._code.class_sizes
        context.spreads = self._code.spreads() if self._code.spreads else None
        context.may_guess = self._code.may_guess
        context.is_written = self._code.is_written
        token = CONTEXT.set(context)
        try:
            context.name_of = self._name_of
            context.evaluate = self._evaluate
            (last,) = analyzed_statements(expression)
            assert isinstance(last.node, ast.Expr)
            self._follow(last)
            value = self._evaluator.value(last.node.value, self.interpreter.globals)
            if not isinstance(value, Symbolic):
                raise Unsupported("The code does not compute it from a committed table.")
            result = replace(value.as_result(), objectives=context.objectives)
            result = replace(result, bound_formulas=frozenset(context.bound_formulas))
            codes, places, disclosed = map(frozenset, (context.codes, context.places, context.disclosed))
            masked = partial(_masked, self._code, self._guesses, expression, labels, added)
            spreads = context.spreads.all if context.spreads else ()
            return Translation(
                result, context.computed, codes, places, disclosed, masked, spreads, context.weakness
            )
        finally:
            CONTEXT.reset(token)

    def steps_to(self, expression: str) -> Iterator[tuple[int, ast.stmt | Anchor]]:
        (last,) = analyzed_statements(expression)
        anchors, places = self._slice(last, self._code.anchors)
        for place in range(-1, len(self._history)):
            if place in places:
                moment, statement = self._history[place]
                yield moment.cell, statement.node
            yield from ((anchor.moment.cell, anchor) for anchor in anchors.get(place, ()))

    def _slice(self, last: Statement, given: Sequence[Anchor]) -> tuple[dict[int, list[Anchor]], set[int]]:
        anchors = self._anchors(given)
        known = {place: [each.name for each in here] for place, here in anchors.items()}
        return anchors, needed([each for _, each in self._history], last.reads, known)

    def _anchors_of_draws(self, places: set[int]) -> Sequence[Anchor]:
        """The tables from which earlier statements may have drawn with the same generator."""
        if not (end := last_shared_draw([statement for _, statement in self._history], places)):
            return ()
        read = {name for place in places if place < end for name in self._history[place][1].reads}
        return self._anchors_before(end, read)

    def _anchors_of_loop(self, places: set[int]) -> Sequence[Anchor]:
        """The other tables that a loop edits. Without them, all their earlier steps would be followed too."""
        loops = [place for place in places if self._history[place][1].aliased]
        names = {name for place in loops for name in self._history[place][1].aliased}
        names -= {anchor.name for anchor in self._code.anchors}
        return self._anchors_before(max(loops), names) if names else ()

    def _anchors_before(self, end: int, read: set[str]) -> Sequence[Anchor]:
        """The tables that some variables held before a place in the history."""

        def is_wanted(name: str, moment: Moment) -> bool:
            since = (statement for at, statement in self._history[end:] if at < moment)
            return name in read and not any(
                name in statement.writes | statement.may_change for statement in since
            )

        return self._code.other_anchors(is_wanted)

    def _follow(self, last: Statement) -> None:
        anchors, places = self._slice(last, self._code.anchors)
        if others := [*self._anchors_of_draws(places), *self._anchors_of_loop(places)]:
            if mask := self._mask:
                others = [replace(anchor, source=mask.source(anchor.source)) for anchor in others]
            anchors, places = self._slice(last, [*others, *self._code.anchors])
        cell = 0
        for place in range(-1, len(self._history)):
            if place >= 0:
                _note_configuration(self._history[place][1].node)
            if place in places:
                moment, statement = self._history[place]
                if moment.cell != cell:
                    cell, sites = moment.cell, self._code.captured.get(moment.cell, {})
                    self._evaluator.captured = {site: [*map(stand_in, read)] for site, read in sites.items()}
                self.interpreter.run(statement.node)
            for anchor in anchors.get(place, ()):
                self._bind(anchor)

    def _anchors(self, given: Sequence[Anchor]) -> dict[int, list[Anchor]]:
        """The anchors that hold after each statement: at their moment, and since their variable was last written."""
        found = defaultdict[int, list[Anchor]](list)
        for anchor in sorted(given, key=lambda each: each.moment):
            before = [place for place, (moment, _) in enumerate(self._history) if moment < anchor.moment]
            name = anchor.name.partition("[")[0]
            written = max((place for place in before if name in self._history[place][1].writes), default=-1)
            for place in {written, max(before, default=-1)}:
                found[place].append(anchor)
        return found

    def _bind(self, anchor: Anchor) -> None:
        values = self.interpreter.globals.values
        name, _, item = anchor.name.partition("[")
        table, held, result = self._bound.get(anchor.name, ("", None, None))
        if table == anchor.source.table and values.get(name) is held and _result_of(held) == result:
            return  # aliases of the stand-in stay aliases
        made = stand_in(anchor.source)
        self._bound[anchor.name] = anchor.source.table, made, _result_of(made)
        if not item:
            values[name] = made
            return
        if not isinstance(values.get(name), (list, dict)):
            real = self._code.variables.get(name)
            values[name] = [None] * len(real) if isinstance(real, (list, tuple)) else {}
        with suppress(IndexError, TypeError):
            values[name][ast.literal_eval(ast.parse(item[:-1], mode="eval").body)] = made

    def _real_of(self, value: Symbolic) -> Any:
        names = (name for name, each in self.interpreter.globals.values.items() if each is value)
        real = next((self._code.variables[name] for name in names if name in self._code.variables), None)
        return None if isinstance(real := CONTEXT.get().mask(real), Unknown) else real

    def _name_of(self, real: object) -> str:
        """Only a name that the code assigns, since one that is made up at run time may be a value of the data."""
        names = (name for _, statement in self._history for name in sorted(statement.writes))
        return next((name for name in names if self._code.variables.get(name, ...) is real), "")

    def _evaluate(self, node: ast.expr, variables: dict[str, Any]) -> Any:
        caller = self._evaluator.scope
        value = self._evaluator.value(node, Scope(caller, variables))
        self._evaluator.scope = caller
        return value

    def _variable(self, name: str) -> Any:
        return self._evaluator.variable(name, self._evaluator.scope)


def _note_configuration(statement: ast.stmt) -> None:
    """Follows scikit-learn's `set_config`, which no slice includes, since it changes no variable."""
    match statement:
        case ast.Expr(value=ast.Call(keywords=words) as call) if called_name(call) == "set_config":
            for word in words:
                # None leaves the setting as it is.
                if (
                    word.arg == "transform_output"
                    and isinstance(word.value, ast.Constant)
                    and word.value.value
                ):
                    CONTEXT.get().transform_output = str(word.value.value)


def _masked(
    code: Code,
    guesses: Sequence[bool],
    expression: str,
    labels: Sequence[Any],
    added: Sequence[Source],
    mask: Mask,
) -> Result:
    """A translation that sees no value of the data.

    Args:
        added: the tables that the real translation added, which stand for those of this one.
    """
    code = replace(
        code,
        anchors=[replace(anchor, source=mask.source(anchor.source)) for anchor in code.anchors],
        captured={
            cell: {site: [*map(mask.source, read)] for site, read in sites.items()}
            for cell, sites in code.captured.items()
        },
        any_file=code.any_file and mask.source(code.any_file),
    )
    sources = map(mask.source, added)
    run = _Run(code, guesses, mask)
    return run.translated(expression, [*map(mask, labels)], lambda *_: next(sources)).result


def _result_of(value: Symbolic | None) -> Result | None:
    with suppress(Unsupported):
        return None if value is None else value.as_result()
    return None
