"""The whole computation of a frame, read from the code that has run."""

from __future__ import annotations

import ast
import re
from collections import defaultdict
from collections.abc import Callable, Container, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from zkp_nb.errors import MethodError, StatementError, TableError
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, Unsupported
from zkp_nb.frontends.categories import Spread, Spreads
from zkp_nb.frontends.masking import Mask
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.slicing import Moment
from zkp_nb.frontends.python.translation import Anchor, Code, Translation, translate
from zkp_nb.frontends.symbolic import Source, refuse_source
from zkp_nb.notebook import session, state
from zkp_nb.notebook.code.literals import ARGUMENT, RUN_TIME
from zkp_nb.notebook.derivations import layout_of
from zkp_nb.notebook.shell import cells, current_shell, variables
from zkp_nb.notebook.sql.calls import with_tables
from zkp_nb.notebook.tracking.origins import Origin
from zkp_nb.notebook.tracking.versions import Version, is_followed
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.sources import Layout, general_source
from zkp_nb.proving.planner.templates import canonical_plan, general_template, listing_template, whole_plan
from zkp_nb.proving.project.committed_tables import Content, VariableAt
from zkp_nb.proving.project.outputs import Input, OutputStep
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.stories.in_notebook.publishing.compiled_cells import compiled_templates


class _PrivateConstant(Unsupported):
    """The plan would hold a value that the user did not write."""


class WholeCode:
    """A `Computation`: the code up to this moment that leads to a frame. It can be read later.

    Args:
        may_compile: code that cannot be traced is compiled.
        may_copy: the frame may be proven as a copy of itself, if it is committed.

    Attributes:
        is_copy: the last template may be such a copy.
    """

    def __init__(self, frame: object, *, may_compile: bool = False, may_copy: bool = True) -> None:
        self._may_compile = may_compile
        self._may_copy = may_copy
        self.is_copy = False
        self._variable = state.variable_of(frame)
        moment = state.at_this_moment("")
        self._code = Code(with_tables(cells()), Moment(moment.cell, moment.line), dict(variables()))
        self._origins = _origins(frame, self._variable)
        self._groups: list[list[Origin]] = []
        starts = [origin.variable for origin in self._origins if not origin.site]
        self.written = state.written_for(self._variable, starts)

    def inputs(self, workspace: Workspace) -> list[Input]:
        """See `Computation`. A file that is read twice is one input."""
        inputs: dict[tuple[bytes, str], Input] = {}
        groups = defaultdict[tuple[bytes, str], list[Origin]](list)
        for origin in self._origins:
            if content := _content(origin, workspace):
                key = content.table.digest, origin.site or origin.code
                inputs.setdefault(key, Input(origin.name, content))
                groups[key].append(origin)
        self._groups = [*groups.values()]
        return [*inputs.values()]

    def templates(self, step: OutputStep) -> Iterator[Template]:
        """See `Computation`."""
        if self._variable is None or current_shell() is None:
            raise MethodError(
                "The code that made this frame is not known.",
                todo="Assign the frame to a variable in a notebook, or run the script with `zkp run`.",
            )
        code = self._with_sources(step)
        # Tracking takes a frame of scalars from a function for a source, though the code may compute it.
        others = [anchor for anchor in code.anchors if not step.is_output(anchor.source.table)]
        if len(others) < len(code.anchors):
            with suppress(StatementError):
                yield from self._templates_with_arguments(replace(code, anchors=others), step)
            self.is_copy = self._may_copy
        if not self._may_copy:
            code = replace(code, anchors=others)
        # The plan of a method comes first. The data may fail its conditions, and still fit a guess.
        with suppress(StatementError):
            yield from self._templates_with_arguments(code, step)
        try:
            yield from self._templates_with_arguments(replace(code, may_guess=True), step)
        except StatementError as error:
            if self._may_compile and not isinstance(error, _PrivateConstant):
                yield from compiled_templates(code, self._variable, self.written, step)
            raise
        if self._may_compile:
            yield from compiled_templates(code, self._variable, self.written, step)

    def _templates_with_arguments(self, code: Code, step: OutputStep) -> Iterator[Template]:
        # An argument such as `len(df)` must be computed again. One from the command line is known only by its value.
        if (with_arguments := [*map(_with_arguments, code.cells)]) != [*code.cells]:
            with suppress(StatementError):
                yield from self._templates_of(replace(code, cells=with_arguments), step)
        yield from self._templates_of(code, step)

    def _templates_of(self, code: Code, step: OutputStep) -> Iterator[Template]:
        def values_of(_: int | None, plan: op.Project) -> list[Literal]:
            return step.distinct_values(canonical_plan(plan, step.schemas))

        def is_written(label: object) -> bool:
            return label in self.written or str(label) in self.written.words

        listings = self._translate(code, lambda: Spreads(values_of, None))
        generals: list[Translation] = []
        if any(reading.spreads for reading in listings):
            try:
                generals = self._translate(code, lambda: Spreads(values_of, is_written))
            except StatementError:
                generals = []  # The code needs the number of the categories.
        failure = None
        for number, reading in enumerate(listings):
            try:
                listing = listing_template(_plan(reading, step), reading.spreads, step.schemas)
                if not step.may_publish_values:
                    self._check_constants(code, number, reading.spreads, listing, step)
            except Unsupported as error:
                failure = failure or error
                continue
            candidates = (
                general_template(_plan(it, step), it.spreads, listing, step.schemas) for it in generals
            )
            yield next(filter(None, candidates), listing)
        if failure:
            raise failure

    def _translate(
        self, code: Code, spreads: Callable[[], Spreads], mask: Mask | None = None
    ) -> list[Translation]:
        return translate(replace(code, spreads=spreads), str(self._variable), (), refuse_source, mask)

    def _with_sources(self, step: OutputStep) -> Code:
        """The code, reading tables of which it knows only the columns and their types."""
        anchors: list[Anchor] = []
        captured = defaultdict[int, dict[str, list[Source]]](dict)
        for (name, table), origins in zip(step.sources.items(), self._groups, strict=True):
            for origin in origins:
                source, at = general_source(name, table.content.table, origin.layout), origin.variable
                if origin.site:
                    captured[at.cell].setdefault(origin.site, []).append(source)
                elif at.name:
                    anchors.append(Anchor(at.name, Moment(at.cell, at.line), source))
        return replace(self._code, anchors=anchors, captured=captured)

    def _check_constants(
        self, code: Code, number: int, spreads: Sequence[Spread], listing: Template, step: OutputStep
    ) -> None:
        """Refuses a reading that changes when the values that the user did not write are replaced by placeholders."""
        public = {name for names in step.schemas.values() for name in names}

        def is_public(value: object, literals: Container[object] = ()) -> bool:
            return value in self.written or value in public or value in literals

        def values_of(spread: int | None, plan: op.Project) -> Sequence[Literal]:
            if spread is None:
                return step.distinct_values(canonical_plan(plan, step.schemas))
            return spreads[spread].values

        for second in (False, True):
            mask = Mask(is_public, self.written.words, second=second)
            masked = replace(code, cells=[_mask_cell(cell, mask) for cell in code.cells])
            # `written` leaves out the arguments of `DataFrame`, but those of a source are never evaluated.
            literals = _literals_in(masked.cells)
            if (
                self.written.outside
            ):  # A list may hold a source's cells. The output shows its own labels anyway.
                literals = Written.of(text for text in step.strings if text in literals)
            mask = Mask(partial(is_public, literals=literals), self.written.words, second=second)
            try:
                reading = self._translate(masked, lambda: Spreads(values_of, None), mask)[number]
                if listing_template(_plan(reading, step), reading.spreads, step.schemas) == listing:
                    continue
            except StatementError, IndexError:
                pass
            raise _PrivateConstant(
                "It uses a value that is not written in the code: from a file, a function that is not followed, "
                "or a loop over the data.",
                todo="Write it as a literal, or use a group-by. ZKP_NB_PUBLISH=values makes it a public constant.",
            )


def _plan(reading: Translation, step: OutputStep) -> op.Project:
    return whole_plan(reading.result, step.schemas, () if reading.spreads else step.columns)


def _literals_in(code: Sequence[str]) -> Written:
    nodes = (node for cell in code for statement in statements_of(cell) for node in ast.walk(statement))
    return Written.of(node.value for node in nodes if isinstance(node, ast.Constant))


def _with_arguments(cell: str) -> str:
    """The cell, with the code of each argument in place of the value that it had."""
    return re.sub(rf"(?m)^(\w+) = .*{RUN_TIME}(.*){ARGUMENT}$", r"\1 = \2", cell)


def _mask_cell(cell: str, mask: Mask) -> str:
    """A followed script writes the values of loop variables and arguments into its cells, as if they were literals."""
    lines = cell.split("\n")
    for number, line in enumerate(lines):
        name, _, value = line.rpartition(RUN_TIME)[0].partition(" = ")
        if name.isidentifier():
            try:
                lines[number] = f"{name} = {mask(ast.literal_eval(value))!r}"
            except ValueError, SyntaxError:
                lines[number] = f"{name} = None"
    return "\n".join(lines)


def _origins(frame: object, variable: str | None) -> list[Origin]:
    """The tables at which the code that led to a frame begins."""
    workspace, tracking = session.project().workspace, session.current_tracker()
    is_tracked = tracking is not None and tracking.follows(current_shell())
    origins = [*tracking.origins] if tracking and is_tracked else [*_untracked_origins(frame, workspace)]
    held = {origin.variable for origin in origins if not origin.site}

    def parents(child: VariableAt, among: set[VariableAt]) -> set[VariableAt]:
        return {*workspace.parentage.made_from([child], among - {child}).get(child, ())}

    roots = {start for start in held if not parents(start, held)}
    # Without code, as in a plain script, a method finds its sources among all tables.
    roots = parents(state.at_this_moment(variable or ""), roots) or roots
    return [origin for origin in origins if origin.site or origin.variable in roots]


def _untracked_origins(frame: object, workspace: Workspace) -> Iterator[Origin]:
    """The tables that this session committed, and the frames that variables hold now."""
    for table in reversed([*workspace.tables]):
        for variable in sorted(workspace.parentage.variables(table)) or [VariableAt("")]:
            yield Origin(workspace.tables[table].record.name, variable, layout_of(variable), table)
    for name, value in [*variables().items()]:
        if (
            is_followed(value)
            and value is not frame
            and not name.startswith("_")
            and state.is_written_name(name)
        ):
            yield Origin(
                name, state.at_this_moment(name), Layout.of(value), value, written=state.written_for(name)
            )


def _content(origin: Origin, workspace: Workspace) -> Content | None:
    """The cells of an origin; None if they are no longer loaded, or cannot be committed."""
    table = origin.table
    if isinstance(table, Version):
        table = table.dataset.id if table.dataset else ""
    if not isinstance(table, str):
        try:
            return workspace.hide_private_names(workspace.tables.read(table), [], origin.written)
        except TableError:
            return None
    return workspace.tables.content(table) if table in workspace.tables else None
