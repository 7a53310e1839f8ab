"""Code whose effect is not known, though it mostly has none.

The results that depend on it are left out. Where that would cost a written table or all results, `passes` compiles
the script again, and the doubt becomes a note. Stand-ins report theirs to `Context.raise_unless_assumed`.
"""

from __future__ import annotations

from typing import Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.symbolic import Doubt, Unknown
from zkp_nb.stories.compiler.objects.values import Foreign
from zkp_nb.stories.compiler.session import current

UNKNOWN_ROWS: Final = Doubt(
    "A column of this frame cannot be compiled, and its index could add rows to the others.",
    "The method adds none.",
    "Make the frame of the other columns, and then assign this one.",
)
UNKNOWN_LABEL: Final = Doubt(
    "The row label of this assignment cannot be compiled, and a new label would add a row.",
    "The method adds none.",
    "Select the rows with a mask, such as `df.index == label`.",
)
HELD_TABLE: Final = Doubt(
    "This may change a table through a container that cannot be compiled.",
    "The method leaves the table as it was.",
    "Put a `.copy()` into the container.",
)
UNKNOWN_TYPE: Final = Doubt(
    "A column that was assigned after `groupby` cannot be compiled, so its type is not known.",
    "The method takes it for numbers.",
    "Select the columns of the groups by name.",
)
CHANGED_GROUPS: Final = Doubt(
    "The table of these groups may have changed, and pandas may use its old or its new values.",
    "The method uses the old ones.",
    "Group the table again after the change.",
)


def unknown_unless_assumed(doubt: Doubt, *origins: Unknown) -> Foreign | None:
    """What the doubtful value becomes. None if this run only notes the doubt."""
    session = current()
    if doubt.cause in session.doubts.assumed:
        session.notes.assumptions.append(f"{session.location()}: {' '.join(doubt)}")
        return None
    session.doubts.causes.add(doubt.cause)
    return Foreign(session.joint_reason([*origins, session.unknown(doubt.cause, doubt.rewrite)]))


def raise_unless_assumed(doubt: Doubt, *origins: Unknown) -> None:
    """As `unknown_unless_assumed`, inside an operation of a stand-in."""
    if (unknown := unknown_unless_assumed(doubt, *origins)) is not None:
        raise Unsupported(unknown.reason)
