"""The versions of frames that tracking records."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Literal
from weakref import WeakValueDictionary

from zkp_nb.table.exports import is_of
from zkp_nb.table.frames import is_pandas

if TYPE_CHECKING:
    from zkp_nb.proving.project.committed_tables import VariableAt
    from zkp_nb.proving.vault.step_notes import StepNote
    from zkp_nb.receipt import Dataset, Receipt

State = Literal["pending", "deferred", "proven", "asserted", "committed", "failed"]


@dataclass(eq=False)
class Version:
    """One content of a frame.

    Attributes:
        name: the variable that first held it.
        digest: of the content.
        state: how far it got; "committed" where it has no origin in this notebook.
        parents: contents that it was made from.
        code: the statements that made it.
        dataset: None until it is committed.
        receipt: of the step that made it, or of the commitment.
        trouble: why it failed or is deferred, one line.
        variables: those that got this content.
        frame: a copy of it, until it is committed.
        optional: no variable's frame has it, so it is logged only if it is proven exactly.
        constants: the literals of its code.
        explained: by their `id`, the frames that its receipt is about. Other code can give equal rows by chance.
        note: its cell, its calls and its file, which the vault gets once it is logged.
        signatures: the `signatures_revision` of the project when its step was queued.
    """

    name: str
    digest: bytes = b""
    parents: tuple[Version, ...] = ()
    code: str = ""
    state: State = "pending"
    dataset: Dataset | None = field(default=None, repr=False)
    receipt: Receipt | None = field(default=None, repr=False)
    trouble: str = ""
    variables: tuple[VariableAt, ...] = field(default=(), repr=False)
    frame: Any = field(default=None, repr=False)
    optional: bool = False
    constants: frozenset[object] = field(default=frozenset(), repr=False)
    explained: WeakValueDictionary[int, object] = field(default_factory=WeakValueDictionary, repr=False)
    note: StepNote | None = field(default=None, repr=False)
    signatures: object = field(default=None, repr=False)

    @property
    def is_weak(self) -> bool:
        """Whether its step is proven, but leaves the prover a choice."""
        return self.state == "proven" and self.receipt is not None and not self.receipt.exact


def is_followed(value: object) -> bool:
    """Whether it is a frame whose changes are seen. A query may find other rows each time, and a stream none."""
    return is_pandas(value) or is_of(value, "polars", "DataFrame") or is_of(value, "datasets", "Dataset")


def copy_of(frame: Any) -> Any:
    """A copy that later edits of the frame do not change."""
    if is_of(frame, "datasets", "Dataset") or is_of(frame, "pyarrow", "Table"):
        return frame  # nobody can write to it
    return frame.copy(deep=True) if is_of(frame, "pandas", "DataFrame", "Series") else frame.clone()
