"""Writes a notebook's method for a reader to approve and a custodian to sign for."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.methods.document import SUFFIX, Method
from zkp_nb.formats.methods.prepared import PreparedStep
from zkp_nb.progress import Progress
from zkp_nb.stories.methods.marks.mark import Mark
from zkp_nb.stories.methods.marks.purposes import PROPOSAL
from zkp_nb.stories.publication.disclosure import method_value_sentences
from zkp_nb.stories.publication.preparing import Publication, required_method
from zkp_nb.util.commands import shell_word


@dataclass(frozen=True, repr=False)
class Proposal:
    """A method file without custodians or a setup.

    Attributes:
        rows: the size of setup that the author's own data need.
        dropped: the results that were right on the author's data, but failed the self-check.
        prepared: the prepared sources of the author's own method. The proposal lacks the results that read them.
    """

    path: Path
    method: Method
    rows: int
    dropped: tuple[Mark, ...]
    prepared: Mapping[str, PreparedStep] = field(default_factory=dict)

    def lines(self) -> Iterator[str]:
        """Yields what the file holds, and the reader's next step."""
        yield from map(str, self.dropped)
        for name, step in self.prepared.items():
            yield (
                f"The results from the prepared table {fence(name)} are left out, since an analyst supplies no data. "
                f"A custodian would have to sign the table of cell {step.cell}, line {step.line}: "
                "save it as a file, and read that file in the notebook."
            )
        yield f"Wrote the proposal {self.path}. It holds the notebook's text and steps, and no proven figure."
        yield from (f"  - {sentence}" for sentence in method_value_sentences(self.method))
        command = f"zkp agree {shell_word(self.path.name)} --rows {self.rows} --by NAME --custodian KEY"
        yield f"Send it to the reader, who approves it with: {command}"


def propose(
    publication: Publication, *, out: Path | None = None, progress: Progress | None = None
) -> Proposal:
    """Writes the proposal."""
    publication.marked.rehearsed.witness.clear()  # The proposal builds its own.
    checked = publication.mark_again(PROPOSAL, progress=progress)
    method = required_method(publication.notebook, checked)
    expected = {mark.name for mark in publication.marked.marks if mark.state == "confirmable"}
    dropped = tuple(mark for mark in checked.marks if mark.name in expected and mark.state != "confirmable")
    path = method.save(out or publication.notebook.with_suffix(SUFFIX))
    steps = publication.method._prepared_sources(publication.method.outputs)
    prepared = {name: step for name, step in steps.items() if name not in method.sources}
    return Proposal(path, method, publication.setup_rows, dropped, prepared)
