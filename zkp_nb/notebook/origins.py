"""The tables that enter a session from outside, where the computation of an output begins."""

from __future__ import annotations

from dataclasses import dataclass, field

from zkp_nb.notebook.derivations import Layout
from zkp_nb.proving.disclosure.written import Written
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
