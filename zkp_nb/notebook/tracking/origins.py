"""The tables that enter a session from outside, where the computation of an output begins."""

from __future__ import annotations

from dataclasses import dataclass, field

from zkp_nb.notebook import session
from zkp_nb.notebook.state import is_written_name, written_for
from zkp_nb.notebook.tracking.reads import Read
from zkp_nb.notebook.tracking.versions import Version, copy_of
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.sources import Layout
from zkp_nb.proving.project.committed_tables import VariableAt


@dataclass(frozen=True, eq=False)
class Origin:
    """A frame that no followed code made from another.

    Attributes:
        variable: the first that held it. For a `site`, only its cell counts.
        table: a copy of the frame, its tracked `Version`, or the id of its dataset.
        site: the code of the call that read it from a file, if the same cell may have changed it.
        code: the expression that gave it. Equal frames from different code are different sources.
    """

    name: str
    variable: VariableAt
    layout: Layout
    table: object = field(repr=False)
    site: str = field(default="", repr=False)
    code: str = field(default="", repr=False)
    written: Written = field(default_factory=lambda: Written(header=True))


class Origins(list[Origin]):
    """The origins that tracking has seen. While steps are logged they refer to versions, and otherwise hold frames."""

    def __init__(self, *, logs_steps: bool = True) -> None:
        super().__init__()
        self._logs_steps = logs_steps

    @property
    def logs_steps(self) -> bool:
        """Whether steps are logged. Once false it stays so: the frames made meanwhile would pass for sources."""
        self._logs_steps = self._logs_steps and not session.is_outputs_only()
        return self._logs_steps

    def add_file(self, read: Read, moment: VariableAt, version: Version | None) -> None:
        """Adds a file that the last cell read."""
        if (table := version if self._logs_steps else read.frame) is not None:
            self.append(Origin(read.name, moment, Layout.of(read.frame), table, read.site))

    def add_frame(self, at: VariableAt, frame: object, assignment: str, version: Version | None) -> None:
        """Adds a variable's frame that no other frame led to."""
        table, written = (version, Written()) if self._logs_steps else (copy_of(frame), written_for(at.name))
        if table is not None:
            public_name = at.name if is_written_name(at.name) else "data"
            code = assignment.partition("=")[2] or at.name
            self.append(Origin(public_name, at, Layout.of(frame), table, "", code, written))
