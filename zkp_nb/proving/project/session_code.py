"""What a project may ask about the code that made its frames."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.committed_tables import VariableAt


class Tracked(NamedTuple):
    """What tracking recorded about a table: the variables that got its content, and the tables that it derives from."""

    variables: Collection[VariableAt] = ()
    parents: Sequence[str] = ()


class SessionCode:
    """The code and the variables of a session. This base class stands for a program whose code is not known."""

    def variable_of(self, frame: object) -> VariableAt | None:
        """Returns the variable that holds a frame. It names frames that are committed without a name."""
        return None

    def written_of(self, variable: VariableAt, committed: Collection[VariableAt]) -> Written:
        """Returns the literals in the code that made a variable from committed ones."""
        return Written()

    def made_from(
        self, variables: Collection[VariableAt], among: Collection[VariableAt], *, chosen: bool = False
    ) -> Mapping[VariableAt, Sequence[VariableAt]]:
        """Returns the nearest ancestors that each variable has among some others.

        Args:
            chosen: follow only code that selects rows and columns, and calculates nothing.
        """
        return {}

    def is_derived(self, variable: VariableAt, committed: Collection[VariableAt]) -> bool:
        """Whether the code made a variable from another frame, committed or not."""
        return False

    def tracked(self, dataset_id: str) -> Tracked:
        """Returns what tracking recorded about a table."""
        return Tracked()
