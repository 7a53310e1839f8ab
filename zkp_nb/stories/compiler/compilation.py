"""What compiling a script gives."""

from __future__ import annotations

from collections.abc import Container, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal, NamedTuple, TypeAlias

from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.formats.methods.notebook import Kind, ShownResult
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.formats.methods.template import Template
from zkp_nb.frontends.python.script import Location
from zkp_nb.stories.compiler.conventions.cut_points import CutPoint
from zkp_nb.table.recorded.libraries import Frame

OMITTED_LINE = "(a line that is not confirmed)"
OMITTED_CELL = "(not confirmed)"
"""Stands in a printed text for a line with a value that cannot be compiled."""

ProblemCode: TypeAlias = Literal[
    "",
    "changed-twin",
    "clock",
    "invalid-python",
    "missing-file",
    "needs-public-file",
    "script-fails",
    "unsupported-member",
]
"""The kinds of problem that some code treats apart from the others, which have none."""


@dataclass(frozen=True)
class Problem:
    """Why an output has no method, and how to change the script.

    Attributes:
        cause, rewrite: for people. Programs read `code` and `subject`.
        subject: the dotted name of an unsupported member, or the type of the error with which the script fails.
    """

    location: Location
    cause: str
    rewrite: str = ""
    code: ProblemCode = ""
    subject: str = ""
    _public_cause: str = field(default="", repr=False, compare=False)
    """Replaces a cause that quotes an error of the script, which may hold a path or a literal, in a method."""

    def __str__(self) -> str:
        return f"{self.location}: {self.cause} {self.rewrite}".rstrip()


class PreparedFile(NamedTuple):
    """Where a prepared source comes from; see `prepared`.

    Attributes:
        statement: the top-level statement that makes it.
        inputs: the files of the sources that the statement depends on.
        adds_columns: it has only columns for rows that the plan derives.
        is_committed: it is the frame that `%zkp_commit` was given in the author's kernel, or the table in a pickle.
        is_pickle: it is the latter, and so no step of the notebook has made its values.
    """

    point: CutPoint
    statement: Location
    inputs: tuple[Path, ...]
    adds_columns: bool
    is_committed: bool
    is_pickle: bool = False


@dataclass(frozen=True)
class SourceFile:
    """A table that a script reads.

    Attributes:
        reading: None for a table of a query.
        columns: the type family of every column.
        frame: its data, which are made up unless the method is for an author.
        has_fixed_header: the script may give other results if the real table has other columns, or another order.
        reserved_names: it may do so if the real table has a further column with one of these names.
        is_read_by_rows: it takes whole rows of the table.
        is_edited: `frame` has other keys than the file; see `self_check.dummy_keys`.
        _prepared: set if the file holds a value of a plain run.
    """

    path: Path
    reading: SourceReading | None
    columns: Mapping[str, str]
    frame: Frame | None = field(default=None, compare=False, repr=False)
    has_fixed_header: bool = False
    reserved_names: frozenset[str] = frozenset()
    is_read_by_rows: bool = False
    is_edited: bool = False
    _prepared: PreparedFile | None = None

    def reading_of(self, columns: Container[str]) -> SourceReading | None:
        """The reading for a method that reads these columns."""
        return self.reading and self.reading.for_columns(columns)


@dataclass(frozen=True)
class CompiledOutput:
    """A table that a script writes. It has a template or problems.

    Attributes:
        path: as in `OutputFile.table_paths`.
        file: the record of its file, without the other tables in it.
        report: that file, if it may be a by-product: any but CSV, Parquet or Arrow that is written to a constant path.
        lists_rare_category: it is shown, and requires the dummy data's categories, which are probably incomplete.
    """

    path: Path
    location: Location
    template: Template | None
    problems: tuple[Problem, ...] = ()
    file: OutputFile | None = None
    report: Path | None = None
    lists_rare_category: bool = False


class ShownSite(NamedTuple):
    """Where something is shown: the top-level statement that is running, and the line of the call.

    Attributes:
        is_chart_input: a released field. It stays False, since an input table has the site of its chart.
    """

    statement: Location
    location: Location
    kind: Kind
    is_chart_input: bool = False


class ChartInput(NamedTuple):
    """The one table that an unsupported chart starts from. Programs read this, and our own code a `Replacement`.

    Attributes:
        function: the name of the function that gets it, if that is not compiled.
        columns: those that readers get, beginning with the named levels of the index.
        is_certain: the chart is known to use all these rows and columns.
    """

    function: str
    columns: tuple[object, ...]
    is_certain: bool


class InputTable(NamedTuple):
    """A table of aggregates that a lost result is made from; see `shown.input_tables`.

    Attributes:
        statement, location: as in `ShownSite`, of the operation that gets it.
        width: the number of its columns.
        columns: the positions of those that are published.
        figures: the positions, among these, of the columns that hold no labels.
    """

    statement: Location
    location: Location
    width: int
    columns: tuple[int, ...]
    figures: tuple[int, ...]


class Replacement(NamedTuple):
    """Says that a result shows input tables in the place of what the script shows.

    Attributes:
        problems: why that is lost.
        is_drawn_whole: it is a chart whose code is known to draw all their values.
        is_seen: a plain run records it. Otherwise it is a picture of an unknown library.
    """

    problems: tuple[Problem, ...]
    tables: tuple[InputTable, ...]
    is_drawn_whole: bool
    is_seen: bool


Origin: TypeAlias = Literal["default", "typed", "table", "data"]
"""Where some colours come from; see `charts.styling`."""


class LineCall(NamedTuple):
    """A reference line in an author's script.

    Attributes:
        number: how many lines its site has drawn before it.
        typed: its value, if that is a constant. A time is a string.
        follows_plot: it is drawn only where the last plot of its axes is, and as often.
    """

    site: ShownSite
    number: int
    axis: Literal["x", "y"]
    typed: float | str | None
    label: str
    has_typed_style: bool
    is_on_all_panels: bool
    follows_plot: bool


class Styling(NamedTuple):
    """What an author's script says about the look of a chart.

    Attributes:
        colours: the origin of those that its marks get when they are drawn.
        restyling: the origin of those that later calls give them.
        lines: all reference lines on its axes.
        annotates_only_with_text: its annotations may be nothing but the labels of its values.
        formatted_axes: `x` or `y` for each axis whose ticks it formats or names.
        has_own_legend: it gives the legend its entries.
    """

    colours: Origin
    restyling: Origin
    lines: tuple[LineCall, ...]
    annotates_only_with_text: bool
    formatted_axes: frozenset[str]
    has_own_legend: bool


@dataclass(frozen=True)
class CompiledResult:
    """Something that a script shows.

    Attributes:
        is_once: it is shown exactly once on any data.
        outputs: their paths in `Compilation.outputs`, where each may have problems of its own.
        file: the text file that it is written to. That has an `encoding` if the script writes it in one go.
        omitted: the problems of its lines, or of the columns of its table, that are left out. The rest is confirmed.
        changed_at: the last later statement that changes its chart.
        is_new: a method of an earlier release may have no result for it.
        advice: sentences on what the compiler has guessed, in case the result differs from a plain run.
        has_unknown_style: the compiler has ignored an option or a call of its chart.
        is_relabelled: the script may name the ticks or the legend of its chart, in a way that the compiler knows.
        styling: that of an author's chart.
        line: set if it is the reference line of an author's chart.
        dropped_parts: what its tables have in the notebook, and readers do not get, such as "`style.bar`".
        chart_input: set if it is a table that stands for an unsupported chart.
        shows_only_time: it has no figure of the data, and only the clock keeps it from being fixed text.
        replacement: set if it has input tables in the place of a lost result.
    """

    result: ShownResult
    site: ShownSite
    is_once: bool
    outputs: tuple[Path, ...] = ()
    problems: tuple[Problem, ...] = ()
    file: Path | None = None
    encoding: str | None = None
    omitted: tuple[Problem, ...] = ()
    changed_at: Location | None = None
    is_new: bool = False
    advice: tuple[str, ...] = ()
    has_unknown_style: bool = False
    is_relabelled: bool = False
    styling: Styling | None = None
    line: LineCall | None = None
    dropped_parts: tuple[str, ...] = ()
    chart_input: ChartInput | None = None
    shows_only_time: bool = False
    replacement: Replacement | None = None

    @property
    def statements(self) -> tuple[Location, ...]:
        """The top-level statement that shows it, and the last one that changes it."""
        return self.site.statement, self.changed_at or self.site.statement


@dataclass(frozen=True)
class Compilation:
    """A compiled script.

    Attributes:
        sources: by their names in the templates.
        problems: those of the whole script.
        constants: the numbers and strings in its code and arguments.
        branches: the first line of each side of each `if` statement on the data.
        fallible: lines that may raise without making an output wrong: plots, unknown code, and operations
            whose failure is a condition of just the outputs that use their result.
        assumptions: sentences on what else the method takes from this folder, or leaves out.
        opened_files: the public files that it reads, and the files that it tries to read as tables.
        typed_columns: those whose types it asks for. A method requires these types even if it reads no value.
        exactly_typed_columns: those for which it also tells integers from floats.
        answers: what the user typed when the script asked.
        variables: the global ones that may depend on the data.
        table_count: how many tables it reads, including those that no output uses.
        splits_patterns: each listed file is a source of its own, as some output depends on their number.
        _unread: the tables that only an unproven step reads, which the privacy review of prepared data needs.
        _unset_variables: the environment variables that it reads, and that are not set.
    """

    sources: Mapping[str, SourceFile] = field(default_factory=dict)
    outputs: tuple[CompiledOutput, ...] = ()
    problems: tuple[Problem, ...] = ()
    constants: frozenset[object] = frozenset()
    branches: frozenset[Location] = frozenset()
    fallible: frozenset[Location] = frozenset()
    assumptions: tuple[str, ...] = ()
    answers: tuple[str, ...] = ()
    variables: tuple[str, ...] = ()
    typed_columns: frozenset[str] = frozenset()
    exactly_typed_columns: frozenset[str] = frozenset()
    table_count: int = 0
    splits_patterns: bool = False
    opened_files: frozenset[Path] = frozenset()
    shown: tuple[CompiledResult, ...] = ()
    _unread: tuple[SourceFile, ...] = ()
    _unset_variables: frozenset[str] = frozenset()
