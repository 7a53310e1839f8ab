"""Records what a real run of a script shows, for the comparison with its method.

Each call `f(x)` of the script becomes `MARKS.function(f)(x)`. That is `f` itself unless it shows something.
"""

from __future__ import annotations

import ast
import builtins
import io
import multiprocessing
import os
import re
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from importlib.machinery import SourceFileLoader
from pathlib import Path, PurePath
from types import CodeType, FunctionType
from typing import Final
from unittest.mock import patch

import pandas as pd

from zkp_nb.formats.methods.notebook import Kind
from zkp_nb.frontends.python.script import Location, SourceText, read_source
from zkp_nb.stories.compiler.compilation import ShownSite
from zkp_nb.stories.compiler.conventions.chart_calls import (
    ALTAIR_OUTPUTS,
    CHART_FUNCTIONS,
    LINE_FUNCTIONS,
    PLOT_METHODS,
)
from zkp_nb.stories.compiler.conventions.containers import joined
from zkp_nb.stories.compiler.conventions.cut_points import CUT, RefusedStep, RowsRequest, mark_cut_points
from zkp_nb.stories.compiler.conventions.rich_text import without_markup
from zkp_nb.stories.compiler.conventions.statement_marks import MARKS, mark, mark_statements, on_line
from zkp_nb.stories.compiler.conventions.summaries import summary_table
from zkp_nb.stories.methods.running.drawings.recorder import DrawingRecorder, altair_drawings, line_drawings
from zkp_nb.stories.methods.running.drawings.records import Drawing
from zkp_nb.stories.methods.running.overlay import Overlay
from zkp_nb.stories.methods.running.passed_files import PassedFiles
from zkp_nb.stories.methods.running.passing_tables import mark_passing_tables, note_passing
from zkp_nb.stories.methods.running.pictures import PictureRecorder
from zkp_nb.stories.methods.running.refusals import CAUSES, Refusal, take_records
from zkp_nb.stories.methods.running.runs import Failure
from zkp_nb.stories.methods.running.saving_rows import RowSaver
from zkp_nb.stories.methods.running.shown_records import TABLE, RealShowing, ShownRequest, ShownRun
from zkp_nb.stories.methods.running.shown_values import TableTexts, as_data
from zkp_nb.stories.methods.running.skipping import compile_skipping, take_skipped_error

_PLOTTING: Final = ("matplotlib", "seaborn", "plotly", "altair", "plotnine", "missingno", "pandas.plotting")
_MAY_CHANGE: Final = re.compile(r"inplace|\.(append|extend|insert|pop|remove|update|sort|add|fit\w*)\(|:=")

Function = Callable[..., object]

_refused_code: dict[str, Refusal] = {}
"""The statements that met a refusal in this process. A library may have cached its fallback, and not ask again."""


class _CallMarker(ast.NodeTransformer):
    """Marks each call, and each use of a model's `summary`. With the name of a file, it marks the arguments too."""

    def __init__(self, watched_file: str | None) -> None:
        self._watched_file = watched_file
        self._discarded: set[ast.expr] = set()

    def visit_Expr(self, node: ast.Expr) -> ast.AST:
        self._discarded.add(node.value)
        return self.generic_visit(node)

    def visit_Call(self, node: ast.Call) -> ast.AST:
        # The compiler gives a call of a method the line of the method's name.
        line = (node.func.end_lineno if isinstance(node.func, ast.Attribute) else None) or node.lineno
        self.generic_visit(node)
        node.func = on_line(mark("function", node.func, node in self._discarded), line)
        node.args = [self._marked_argument(argument) for argument in node.args]
        for keyword in node.keywords:
            keyword.value = self._marked_argument(keyword.value)
        return node

    def _marked_argument(self, node: ast.expr) -> ast.expr:
        if isinstance(node, ast.Starred):
            node.value = self._marked_argument(node.value)
            return node
        is_plain_constant = isinstance(node, ast.Constant) and not isinstance(node.value, str | bytes)
        if self._watched_file is None or is_plain_constant:
            return node
        site = f"{self._watched_file}:{node.lineno}:{node.col_offset}"
        return on_line(mark("argument", node, site), node.lineno)

    def visit_Attribute(self, node: ast.Attribute) -> ast.AST:
        self.generic_visit(node)
        if node.attr in ("summary", "summary2") and isinstance(node.ctx, ast.Load):
            return on_line(mark("summary", node.value, node.attr), node.lineno)
        return node


class ShownCapture:
    """The object that marked code calls.

    Args:
        overlay: gets the files that the script's calls name.
        is_local: whether a file holds the user's own code.
        describe: says why an exception stopped the script.
        on_cell: gets the number and the source of each cell before it runs, when all above it is recorded.
    """

    def __init__(
        self,
        folder: Path,
        request: ShownRequest,
        overlay: Overlay,
        is_local: Callable[[str], bool],
        describe: Callable[[BaseException], Failure],
        on_cell: Callable[[int, str], None],
    ) -> None:
        self.run = ShownRun(rendered=PictureRecorder(request.pictured))
        self._folder = folder
        self._request = request
        self._last = request.last
        self._overlay = overlay
        self.argument = PassedFiles(overlay).note
        self._is_local = is_local
        self._describe = describe
        self._on_cell = on_cell
        self._cell = 0
        self._statement = request.last
        self._sources: dict[str, SourceText] = {}
        self._expressions: set[int] = set()
        self._code_by_line: dict[int, str] = {}
        self._line = 0
        self._may_have_changed = False
        self._texts = TableTexts()
        self._drawings = DrawingRecorder()
        self._saver = RowSaver(self._rows_request())
        self.run.saved = self._saver.saved

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Captures what runs inside it, and marks the local modules that it imports."""
        take_records()  # They belong to an earlier run.
        get_code = SourceFileLoader.get_code

        def get_marked_code(loader: SourceFileLoader, name: str) -> CodeType | None:
            return self.compile(loader.path) if self._is_local(loader.path) else get_code(loader, name)

        with (
            patch.object(SourceFileLoader, "get_code", get_marked_code),
            patch.object(builtins, MARKS, self, create=True),
            patch.object(builtins, CUT, self._saver.cut, create=True),
            patch.object(builtins, "display", display, create=True),
            self._texts.installed(),
            self.run.rendered.installed(),
        ):
            yield
            self._drawings.finish()
            self.run.rendered.add_open_figures(self._statement.cell)

    def follow(self, request: ShownRequest) -> None:
        """Takes another request for the rest of the run. It must ask the same of the cells that have run."""
        pictures = self.run.rendered.pictures
        self.run.rendered.pictures = {cell: pictures.get(cell, set()) for cell in request.pictured}
        self._request = request
        self._last = request.last
        self._cell = 0
        self._saver.follow(self._rows_request())

    def _rows_request(self) -> RowsRequest:
        return self._request.rows or RowsRequest(self._folder, frozenset(), {}, {})

    def compile(self, file: str, first_cell: int = 0) -> CodeType:
        """The marked code of one of the script's files, from a cell on."""
        text = self._sources[file] = read_source(Path(os.path.abspath(file)), self._folder)
        tree = ast.parse(text.code, file)
        is_main = text.name == self._last.file
        if is_main:
            changing = {
                node.lineno
                for node in tree.body
                if not isinstance(node, ast.Expr) or _MAY_CHANGE.search(ast.unparse(node))
            }
            self._expressions = {node.lineno for node in tree.body} - changing
            self._code_by_line = {node.lineno: ast.unparse(node) for node in tree.body}
            tree = mark_cut_points(tree, self._saver.sites)
        tree = ast.fix_missing_locations(_CallMarker(file if self._overlay.seen else None).visit(tree))
        mark_passing_tables(tree, text, self._request.input_tables)
        ast.fix_missing_locations(tree)
        if is_main:
            tree = mark_statements(tree, text)
            tree.body = [node for node in tree.body if not self._follows_error(text.location(node.lineno))]
            tree.body = [
                node
                for node in tree.body
                if text.location(node.lineno).cell >= first_cell or isinstance(node, ast.ImportFrom)
            ]  # Only an import from `__future__` is unmarked.
        return compile_skipping(tree, file)

    def _follows_error(self, location: Location) -> bool:
        return any(
            error.cell == location.cell and error.line < location.line for error in self._request.failing
        )

    def statement(self, line: int) -> ShownCapture:
        """Starts a top-level statement."""
        earlier = self._statement
        self._statement = self._caller()
        if self._statement.cell != earlier.cell:
            self.run.rendered.add_open_figures(earlier.cell)
            self._drawings.close_figures()
        if self._statement.cell != self._cell:
            self._cell = self._statement.cell
            text = self._sources[sys._getframe(1).f_code.co_filename]
            self._on_cell(self._cell, text.cells[self._cell - 1])
        if (self._statement.cell, self._statement.line) > (self._last.cell, self._last.line):
            raise SystemExit
        self._may_have_changed = line not in self._expressions
        self._line = line
        self._saver.start_statement(line)
        return self

    def __enter__(self) -> None:
        self.run.statements.setdefault(self._statement, None)

    def __exit__(self, _: object, error: BaseException | None, __: object) -> bool:
        """The run goes on after an error in a statement that only shows something, so that later ones are compared."""
        skipped = take_skipped_error()
        # A call such as `main()` keeps the results that it has shown beside a refused action.
        keeps_results = error is None and skipped is not None and self._has_shown()
        error = error or skipped
        if error is not None and not keeps_results and (failure := self._describe(error)).is_error:
            self.run.statements[self._statement] = failure
        if error is not None:
            self.run.incomplete.add(self._statement)
        self._note_refusal(has_failed=error is not None)
        self._saver.finish_statement(has_failed=error is not None)
        is_expected = self._request.is_repeat or self._statement in self._request.failing
        return isinstance(error, Exception) and (is_expected or not self._may_have_changed)

    def _note_refusal(self, *, has_failed: bool) -> None:
        """Takes over what all processes have recorded during the running statement."""
        refusal, has_child = take_records()
        if self._overlay.seen and (has_child or multiprocessing.active_children()):
            self._overlay.seen.update(None)  # Nothing watches what another process reads.
        code = self._code_by_line[self._line]
        refusal = refusal or _refused_code.get(code)
        # A lone call, such as an upload, has no fallback if it fails, and leaves no value behind.
        is_harmless = has_failed and not self._may_have_changed
        if refusal and not is_harmless:
            _refused_code[code] = refusal
            self.run.refusal = self.run.refusal or RefusedStep(self._statement, CAUSES[refusal])

    def commit(self, *variables: str) -> None:
        """A line with `%zkp_commit`."""
        for variable in variables:
            self._saver.commit(sys._getframe(1).f_lineno, variable)

    def not_run(self, kind: str, *variables: str) -> None:
        """A line that is not run again. The compiler knows what that costs."""

    def note_tie(self) -> None:
        """A kernel would have sorted tied rows differently."""
        self.run.first_tie = self._statement.cell

    def display(self, value: object) -> None:
        """The value of a cell."""
        self._display(self._caller(), value)

    def summary(self, owner: object, name: str) -> object:
        """`owner.summary`."""
        return self._texts.summary_of(owner, name)

    def passing(self, value: object, line: int) -> object:
        """Records a value that may be an input table, and returns it."""
        location = self._sources[sys._getframe(1).f_code.co_filename].location(line)
        note_passing(value, self._statement, location, self._request.input_tables, self.run.passed)
        return value

    def function(self, function: Function, is_discarded: bool) -> Function:
        """What is called in the place of a function."""
        if isinstance(function, FunctionType) and function.__code__.co_filename in self._sources:
            self._may_have_changed = True
            return function
        owner = getattr(function, "__self__", function)
        name = (
            "plot"
            if isinstance(function, pd.plotting.PlotAccessor)
            else str(getattr(function, "__name__", ""))
        )
        module = str(getattr(function, "__module__", ""))
        if function is print:
            return partial(self._print, self._caller())
        if name == "print" and module in ("rich", "rich.console"):
            return partial(self._print_rich, self._caller(), function)
        if name in ("display", "pprint") and module.startswith(("IPython", "pprint", "rich.", "zkp_nb")):
            return partial(self._display_all, self._caller(), 1 if name == "pprint" else None)
        if name in ("write", "writelines", "write_text") and isinstance(owner, io.TextIOWrapper | PurePath):
            return partial(self._write, self._caller(), function, owner)
        if (name == "info" and isinstance(owner, pd.DataFrame)) or name == "print_summary":
            return partial(self._summarize, self._caller(), owner, name)
        if name == "tabulate":
            return self._texts.recording(function)
        if module.startswith(_PLOTTING) or (module.startswith("lifelines") and name.startswith("plot")):
            return partial(self._draw, self._caller(), function, name, is_discarded)
        return function

    def _has_shown(self) -> bool:
        return any(site.statement == self._statement for site in self.run.showings)

    def _caller(self) -> Location:
        frame = sys._getframe(2)
        return self._sources[frame.f_code.co_filename].location(frame.f_lineno)

    def _record(self, location: Location, kind: Kind, pieces: Sequence[str | pd.DataFrame]) -> None:
        site = ShownSite(self._statement, location, kind)
        self.run.showings.setdefault(site, []).append(RealShowing.of(pieces))

    def _record_chart(self, location: Location, drawing: Drawing) -> None:
        site = ShownSite(self._statement, location, "chart")
        self.run.showings.setdefault(site, []).append(RealShowing(TABLE, (), drawing))

    def _record_lines(self, location: Location, drawings: Sequence[Drawing]) -> None:
        self.run.lines.setdefault(ShownSite(self._statement, location, "chart"), []).extend(drawings)

    def _display(self, location: Location, value: object) -> None:
        self.run.rendered.add(self._statement.cell, value)
        library = type(value).__module__.partition(".")[0]
        if library == "altair" and self._request.draws:
            charts, lines = altair_drawings(value, is_split=self._request.is_repeat)
            for drawing in charts:
                self._record_chart(location, drawing)
            self._record_lines(location, lines)
        elif library == "plotly":
            self._drawings.finish(value)
        elif value is not None and not type(value).__module__.startswith(_PLOTTING):
            self._record(location, "value", self._texts.pieces_of(value, is_quoted=True))

    def _display_all(self, location: Location, count: int | None, /, *values: object, **_: object) -> None:
        for value in values[:count]:
            self._display(location, value)

    def _print(
        self,
        location: Location,
        /,
        *values: object,
        sep: str | None = None,
        end: str | None = None,
        file: io.TextIOBase | None = None,
        flush: bool = False,
    ) -> None:
        pieces = joined(map(self._texts.pieces_of, values), [" " if sep is None else sep])
        pieces.append("\n" if end is None else end)
        self._record(location, "text" if file in (None, sys.stdout) else "file", pieces)
        if file is not None:
            print(*values, sep=sep, end=end, file=file, flush=flush)

    def _print_rich(self, location: Location, write: Function, /, *values: object, **options: object) -> None:
        console = getattr(write, "__self__", None)
        file = options.get("file") if console is None else console.file
        if file in (None, sys.stdout):
            pieces = joined(map(self._texts.pieces_of, values), [str(options.get("sep", " "))])
            if options.get("markup") is not False:
                pieces = without_markup(pieces)
            self._record(location, "text", [*pieces, str(options.get("end", "\n"))])
        write(*values, **options)

    def _write(
        self,
        location: Location,
        write: Function,
        file: object,
        text: Sequence[str],
        /,
        *args: object,
        **options: object,
    ) -> object:
        texts = [text] if isinstance(text, str) else [*text]
        for part in texts:
            self._record(location, "text" if file is sys.stdout else "file", self._texts.pieces_of(part))
        return write(text if isinstance(text, str) else texts, *args, **options)

    def _summarize(self, location: Location, owner: object, name: str, /, *_: object, **__: object) -> None:
        with suppress(AttributeError):  # The compiler does not know this object either.
            self._record(location, "value", [pd.DataFrame(as_data(summary_table(owner, name)))])

    def _draw(
        self,
        location: Location,
        draw: Function,
        name: str,
        is_discarded: bool,
        /,
        *args: object,
        **options: object,
    ) -> object:
        owner = getattr(draw, "__self__", draw)
        if name in ALTAIR_OUTPUTS and draw.__module__.startswith("altair"):
            self._display(location, owner)
            return None
        if not self._request.draws:
            return None if is_discarded else draw(*args, **options)
        self.run.rendered.before_call(self._statement.cell, draw, name)
        self._drawings.before_call(draw, name)
        is_pandas = isinstance(owner, pd.plotting.PlotAccessor | pd.DataFrame | pd.Series)
        is_chart = is_pandas or name in CHART_FUNCTIONS or name in PLOT_METHODS
        try:
            if not is_chart:
                result = draw(*args, **options)
                self._drawings.after_call(name, [*args, *options.values()], result)
                if name in LINE_FUNCTIONS:
                    self._record_lines(location, line_drawings(name, result, options))
                return result
            result, drawing = self._drawings.call(draw, name, args, options)
        except Exception as error:
            # A plot that fails on test data must not keep the later results from being compared.
            if self._request.is_repeat or not is_discarded:
                raise
            result = None
            drawing = Drawing(problem=f"drawing it raises {type(error).__name__}", has_failed=True)
        if is_chart:
            self._record_chart(location, drawing)
        return result


def display(*_: object, **__: object) -> None:
    """Stands for Jupyter's built-in function. Marked code calls a recorder in its place."""
