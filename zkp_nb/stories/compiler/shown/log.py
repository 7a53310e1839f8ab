"""What a run has shown so far."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.formats.methods.notebook import Kind, TablePart
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.python.script import Location
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.charts.canvas import Canvas, Layer
from zkp_nb.stories.compiler.compilation import CompiledResult, ShownSite
from zkp_nb.stories.compiler.control_flow.guards import Guard
from zkp_nb.stories.compiler.objects.values import Loop
from zkp_nb.stories.compiler.prepared.derivations import Step
from zkp_nb.stories.compiler.session import current


class Formatted(NamedTuple):
    """A single value, rounded as its format shows it."""

    col: Col
    spec: str = ""
    is_quoted: bool = False


class Tabulated(NamedTuple):
    """A table, rounded as it is shown. The `output` of its part has no name yet.

    Attributes:
        dropped_parts: as in `CompiledResult`.
    """

    frame: DataFrame
    part: TablePart
    has_index: bool
    dropped_parts: tuple[str, ...] = ()


Piece: TypeAlias = str | Formatted | Tabulated | Unknown


@dataclass(frozen=True, eq=False)
class Shown:
    """One call that shows something.

    Attributes:
        number: increases from call to call.
        layer: that of a chart, whose pieces later calls can change.
        is_new: as `CompiledResult.is_new`.
        step: that of the call, if it has operands.
    """

    number: int
    site: ShownSite
    pieces: Sequence[Piece]
    file: Path | None
    layer: Layer | None = None
    is_new: bool = False
    is_markdown: bool = False
    step: Step | None = None


class ShownFrame(NamedTuple):
    """The frame of an output.

    Attributes:
        failures: how many of the session's failures came before it.
    """

    frame: DataFrame | Unknown
    location: Location
    failures: int


class Iterations(NamedTuple):
    """A loop around a result.

    Attributes:
        guard: where the loop runs.
        counter: the number of the current iteration.
    """

    number: int
    guard: Guard
    loop: Loop
    counter: Col


class TracedCall(NamedTuple):
    """A call that shows something which comes from aggregates.

    Attributes:
        steps: those that give it these aggregates.
        failures: as in `ShownFrame`.
        loops, guard: the loops around it, and the branch that it is in.
    """

    shown: Shown
    steps: Sequence[Step]
    failures: int
    loops: tuple[Iterations, ...] = ()
    guard: Guard = True


@dataclass(eq=False)
class Log:
    """The state of one run, beside the session's `shown`.

    Attributes:
        statement: the first line of the running top-level statement.
        last_asserting_cell: The last cell with an `assert` or a `raise` that depends on the data.
        is_hidden: the running statement is in a cell with `%%capture`.
        uncounted: its calls that run an unknown number of times.
        settings: the display options of pandas that the script has set.
        meanings: by its id, a value with what showing it would mean, such as the pieces of an f-string.
        markdown: the ids of those values that are `Markdown` objects.
        encodings: for each text file, that of each time it was opened; None for appending.
        charts: for the place of a chart among the results, its layer and what compiles it again.
        step: that of the call that is being observed, if it has operands.
        traced_calls: by the place of their results.
        unknown_calls: those with operands in cells with a picture, each with the number of earlier failures.
        explored: for each line `# zkp: explore`, the line and the statement that have shown its table.
    """

    statement: Location = field(default_factory=lambda: Location("", 0))
    last_asserting_cell: int = 0
    is_hidden: bool = False
    uncounted: dict[ShownSite, Shown] = field(default_factory=dict)
    cleared_cells: set[int] = field(default_factory=set)
    settings: dict[str, object] = field(default_factory=dict)
    meanings: dict[int, tuple[object, object]] = field(default_factory=dict)
    markdown: set[int] = field(default_factory=set)
    encodings: dict[Path, dict[int, str | None]] = field(default_factory=dict)
    results: list[CompiledResult] = field(default_factory=list)
    frames: dict[Path, ShownFrame] = field(default_factory=dict)
    canvas: Canvas = field(default_factory=Canvas)
    charts: dict[int, tuple[Layer, Callable[[], CompiledResult]]] = field(default_factory=dict)
    step: Step | None = None
    traced_calls: dict[int, TracedCall] = field(default_factory=dict)
    unknown_calls: list[tuple[Step, int]] = field(default_factory=list)
    explored: dict[Location, tuple[Location, Location]] = field(default_factory=dict)
    names: Counter[str] = field(default_factory=Counter)
    numbers: Iterator[int] = field(default_factory=count)
    loop_numbers: Iterator[int] = field(default_factory=count)

    def meaning_of(self, value: object) -> object:
        """What `remember` was given for it, or None."""
        return self.meanings.get(id(value), (None, None))[1]

    def remember(self, value: object, meaning: object) -> None:
        """Keeps the value too, so that its id is not used again."""
        self.meanings[id(value)] = value, meaning

    def show(
        self,
        kind: Kind,
        pieces: Sequence[Piece],
        file: Path | None = None,
        layer: Layer | None = None,
        *,
        is_new: bool = False,
        is_markdown: bool = False,
    ) -> None:
        """Notes that the running line shows these pieces."""
        session = current()
        if self.is_hidden and not file:
            return
        site = ShownSite(self.statement, session.location(), kind)
        if any(join.is_barrier and not join.loop for join in session.control.stack):
            unknown = session.unknown(
                "It is shown in a function that a library calls, or in a loop that cannot be compiled.",
                "Show it in a loop over groups or constants.",
            )
            causes = [piece for piece in pieces if isinstance(piece, Unknown)] or [unknown]
            self.uncounted.setdefault(
                site, Shown(next(self.numbers), site, causes, file, is_new=is_new, step=self.step)
            )
        else:
            shown = Shown(next(self.numbers), site, pieces, file, layer, is_new, is_markdown, self.step)
            session.shown.append(shown)


LOG: Final = ContextVar[Log]("shown results")
