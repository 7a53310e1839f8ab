"""What an author left out of a publication, which its next edition leaves out too.

A result is named after the number of its cell, and that changes when cells are added. So the project keeps the code
of the cells with the names, and an edition looks for each cell anew.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from difflib import get_close_matches
from pathlib import Path
from typing import Final, NamedTuple

from pydantic import BaseModel, ValidationError

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.gaps import LEFT_OUT
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.stories.publication.editions import EditionRequest, own_publications, plan_edition
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.util.files import write_private

ROW_COUNTS: Final = "row-counts"
"""Stands for the numbers of rows that the steps leave, which can be left out like a result."""


class Choices(BaseModel, frozen=True):
    """What an author has left out.

    Attributes:
        cells: the source of each code cell. It is empty if the project lacks it.
        left_out: the names of results, or `ROW_COUNTS`.
    """

    cells: tuple[str, ...] = ()
    left_out: tuple[str, ...] = ()

    def moved_to(self, cells: Sequence[str]) -> tuple[str, ...]:
        """Returns patterns for the names that these results have in a notebook with other cells."""
        return tuple(pattern for name in self.left_out for pattern in self._patterns(name, cells))

    def _patterns(self, name: str, cells: Sequence[str]) -> Iterator[str]:
        if not (self.cells and name.startswith("cell_")):
            yield name
            return
        number, *place = name.split("_")[1:]
        before = self.cells[int(number) - 1]
        candidates = [before] if before in cells else [source for source in cells if source not in self.cells]
        for source in get_close_matches(before, candidates, n=1):
            # A cell that was repeated is left out each time.
            for new_number in (at for at, other in enumerate(cells, 1) if other == source):
                if source.count("\n") == before.count("\n"):
                    yield "_".join(["cell", str(new_number), *place])
                else:  # Its results may have changed places.
                    yield from (f"cell_{new_number}", f"cell_{new_number}_*")


class ChangedResults(NamedTuple):
    """The names of the results that an edition adds, and the earlier names of those that it lacks."""

    added: list[str]
    removed: list[str]


def previous_publication(
    notebook: Path, registers: Registers, edition: EditionRequest | None
) -> Method | None:
    """Returns the publication that an edition would replace, or else the notebook's last one."""
    if edition:
        with suppress(ZkpError):  # Publishing reports what is wrong with the request.
            return plan_edition(edition, notebook, registers).previous
    return next(own_publications(notebook, registers.project), None)


def earlier_choices(method: Method, project: Path) -> Choices:
    """Returns what a publication left out. If the project has no record of that, its method has the names."""
    if path := _choices_path(method, project):
        with suppress(OSError, ValidationError):
            return Choices.model_validate_json(path.read_bytes())
    results = method.notebook.results() if method.notebook else ()
    return Choices(left_out=tuple(result.name for result in results if result.reason == LEFT_OUT))


def keep_choices(choices: Choices, method: Method, project: Path) -> None:
    """Stores the choices with the project's record of a publication, if it has one."""
    if path := _choices_path(method, project):
        write_private(path, choices.model_dump_json())


def _choices_path(method: Method, project: Path) -> Path | None:
    for record in read_publications(project):
        if record.reference == method.reference:
            return record.choices_path(project)
    return None


def changed_results(previous: Method, method: Method) -> ChangedResults:
    """Compares two editions. A result stays the same if it keeps its steps, or else its name."""
    before, after = _steps_by_result(previous), _steps_by_result(method)
    gone = [name for name, steps in before.items() if steps not in after.values()]
    new = [name for name, steps in after.items() if steps not in before.values()]
    return ChangedResults(
        [name for name in new if name not in gone], [name for name in gone if name not in new]
    )


def _steps_by_result(method: Method) -> dict[str, list[object]]:
    return {
        result: [method.outputs[output].plan for output in outputs]
        for result, outputs in outputs_by_result(method).items()
    }
