"""The versions of frames that tracking records."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from itertools import count, takewhile
from typing import TYPE_CHECKING, Any, Literal, NamedTuple
from weakref import WeakValueDictionary

from zkp_nb.proving.project.session_code import Tracked
from zkp_nb.proving.vault.recipes import Recipe
from zkp_nb.table.exports import is_of
from zkp_nb.table.frames import is_pandas
from zkp_nb.util.graphs import reachable

if TYPE_CHECKING:
    from zkp_nb.proving.project.committed_tables import VariableAt
    from zkp_nb.proving.vault.step_notes import StepNote
    from zkp_nb.receipt import Dataset, Receipt
    from zkp_nb.verification.trails.step_counts import Draw
    from zkp_nb.views.trail_summary import TrailLink

State = Literal["pending", "deferred", "proven", "asserted", "committed", "failed"]


class Assignment(NamedTuple):
    """How one cell gave a variable its version. Later cells may give the same content from other inputs."""

    variable: VariableAt
    inputs: frozenset[Version]
    code: str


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
        assignments: the same, for those that a scan has seen.
        optional: no variable's frame has it, so it is logged only if it is proven exactly.
        constants: the literals of its code.
        explained: by their `id`, the frames that its receipt is about. Other code can give equal rows by chance.
        note: its cell, its calls and its file, which the vault gets once it is logged.
        flaw, is_flawless, draw: what a reader finds of its step. None is set until the queue has run empty.
        twin: tells it from the earlier versions that other code has given the same rows; 0 if there are none.
        recipe: all that went into it.
        is_corrected: its variable has got the same rows from another recipe since.
        is_reported: a wait has ended in an error because it failed, or the user has cancelled it.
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
    assignments: tuple[Assignment, ...] = field(default=(), repr=False)
    optional: bool = False
    constants: frozenset[object] = field(default=frozenset(), repr=False)
    explained: WeakValueDictionary[int, object] = field(default_factory=WeakValueDictionary, repr=False)
    note: StepNote | None = field(default=None, repr=False)
    flaw: TrailLink | None = field(default=None, repr=False)
    is_flawless: bool = False
    draw: Draw | None = field(default=None, repr=False)
    twin: int = 0
    recipe: Recipe = field(default=Recipe(), repr=False)
    is_corrected: bool = False
    is_reported: bool = False
    signatures: object = field(default=None, repr=False)

    @property
    def grade(self) -> str:
        """Its state, or "weak" for a step that is proven but leaves the prover a choice."""
        if self.state not in ("proven", "asserted") or self.receipt is None:
            return self.state
        if self.flaw is not None:
            return self.flaw.grade
        return (
            "weak" if self.state == "proven" and not (self.is_flawless or self.receipt.exact) else self.state
        )

    @property
    def has_unknown_origin(self) -> bool:
        """Whether it has no parents, although nothing shows that it is a source."""
        return bool(self.note and self.note.doubt)

    @property
    def key(self) -> bytes:
        """Its place in `Versions`."""
        return _twin_key(self.digest, self.twin)


class Versions(dict[bytes, Version]):
    """The versions of one tracker by their keys, oldest first. Both threads use it."""

    def __init__(self) -> None:
        super().__init__()
        # Finding a step's parents asks for the version of every loaded table.
        self._by_dataset: dict[str, Version] = {}

    def all(self) -> list[Version]:
        """A list of them, which the other thread does not change."""
        return list(self.values())

    def with_content(self, digest: bytes) -> list[Version]:
        """The versions that have some content, oldest first."""
        found = (self.get(_twin_key(digest, twin)) for twin in count())
        return [*filter(None, takewhile(bool, found))]

    def of_variable(self, digest: bytes, name: str = "") -> Version | None:
        """The version of some content in a variable: the newest of that name, or else the first that stands."""
        versions = [version for version in self.with_content(digest) if not version.is_corrected]
        namesakes = (version for version in reversed(versions) if version.name == name)
        return next(namesakes, next(iter(versions), None))

    def of_frame(self, digest: bytes, frame: object) -> Version | None:
        """The version of a frame with some content."""
        own = (version for version in reversed(self.with_content(digest)) if id(frame) in version.explained)
        return next(own, self.of_variable(digest))

    def seen(self, dataset_id: str) -> Tracked:
        """The variables that held a dataset, and its parents."""
        known = self._by_dataset.get(dataset_id)
        if not (known and self._is_version_of(known, dataset_id)):
            known = next(
                (version for version in self.all() if self._is_version_of(version, dataset_id)), None
            )
        if known is None:
            return Tracked()
        self._by_dataset[dataset_id] = known
        return Tracked(known.variables, [parent.id for parent in committed(known.parents)])

    def _is_version_of(self, version: Version, dataset_id: str) -> bool:
        is_of_dataset = version.dataset is not None and version.dataset.id == dataset_id
        return is_of_dataset and self.get(version.key) is version


def _twin_key(digest: bytes, twin: int) -> bytes:
    return digest + b"+" * twin


def committed(parents: Collection[Version]) -> list[Dataset]:
    """The parents' datasets. A parent that could not be committed is replaced by its own parents."""
    found: dict[str, Dataset] = {}
    waiting, seen = list(parents), set()
    while waiting:
        version = waiting.pop(0)
        if id(version) in seen:
            continue
        seen.add(id(version))
        if version.dataset is not None:
            found.setdefault(version.dataset.id, version.dataset)
        else:
            waiting += version.parents
    return list(found.values())


def with_ancestors(versions: Iterable[Version]) -> set[Version]:
    """Some versions and all that they were made from."""
    return reachable(versions, lambda version: version.parents)


def can_say_more(version: Version, parents: Collection[Version], code: str) -> bool:
    """Whether to prove a version again that a cell has made once more from some parents, and not from itself.

    Even the same code may say more than a weak proof, since a setting or an earlier step may have changed.
    """
    receipt = version.receipt
    if receipt is not None and (receipt.exact or receipt.status == "committed"):
        return False
    is_asserted = receipt is not None and receipt.status == "asserted"
    is_same_assertion = is_asserted and code == version.code and not version.has_unknown_origin
    return bool(parents) and not is_same_assertion and version not in with_ancestors(parents)


def is_followed(value: object) -> bool:
    """Whether it is a frame whose changes are seen. A query may find other rows each time, and a stream none."""
    return is_pandas(value) or is_of(value, "polars", "DataFrame") or is_of(value, "datasets", "Dataset")


def copy_of(frame: Any) -> Any:
    """A copy that later edits of the frame do not change."""
    if is_of(frame, "datasets", "Dataset") or is_of(frame, "pyarrow", "Table"):
        return frame  # nobody can write to it
    return frame.copy(deep=True) if is_of(frame, "pandas", "DataFrame", "Series") else frame.clone()
