"""What an author left out of a publication, which its next edition leaves out too.

A result is named after the number of its cell, and that changes when cells are added. So the project keeps the code
of the cells with the names, and an edition looks for each cell anew. Only the same code is the same cell. If a cell has
changed, any new result may be the one that was left out, so the author must decide on each.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from contextlib import suppress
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
    """What an author has left out, and what they were warned of.

    Attributes:
        cells: the source of each code cell. It is empty if the project lacks it.
        left_out: the names of results, or `ROW_COUNTS`.
        absent: the source of earlier cells with a result that was left out. If one comes back, it stays out.
        flagged: the names of the results that were published with a finding; None if that is not known.
    """

    cells: tuple[str, ...] = ()
    left_out: tuple[str, ...] = ()
    absent: tuple[str, ...] = ()
    flagged: tuple[str, ...] | None = None

    def moved_to(self, cells: Sequence[str]) -> tuple[str, ...]:
        """Returns patterns for the names that these results have in a notebook with other cells."""
        patterns = [pattern for name in self.left_out for pattern in self._patterns(name, cells)]
        for number in (number for source in self.absent for number in _numbers_of(source, cells)):
            patterns += f"cell_{number}", f"cell_{number}_*"
        return tuple(patterns)

    def unplaced_in(self, cells: Sequence[str]) -> list[str]:
        """Returns the names of the results whose cells such a notebook is not known to have."""
        names = (name for name in self.left_out if name.startswith("cell_"))
        return [name for name in names if not (self.cells and _numbers_of(self._source_of(name), cells))]

    def absent_from(self, cells: Sequence[str]) -> tuple[str, ...]:
        """Returns the value of `absent` for the choices of such a notebook."""
        unplaced = map(self._source_of, self.unplaced_in(cells) if self.cells else ())
        sources = dict.fromkeys([*self.absent, *unplaced])
        return tuple(source for source in sources if not _numbers_of(source, cells))

    def _patterns(self, name: str, cells: Sequence[str]) -> Iterator[str]:
        if not (self.cells and name.startswith("cell_")):
            yield name
            return
        # A cell that was repeated is left out each time.
        for number in _numbers_of(self._source_of(name), cells):
            yield "_".join(["cell", str(number), *name.split("_")[2:]])

    def _source_of(self, name: str) -> str:
        return self.cells[int(name.split("_")[1]) - 1]


def _numbers_of(source: str, cells: Sequence[str]) -> list[int]:
    """The numbers of the cells that have some code."""
    code = _code_of(source)
    return [number for number, cell in enumerate(cells, 1) if _code_of(cell) == code]


def _code_of(source: str) -> str:
    """A cell without its comments and layout. One with magics counts as it is typed."""
    try:
        return ast.dump(ast.parse(source))
    except SyntaxError, ValueError, RecursionError:
        return source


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


def results_with_new_steps(method: Method, other: Method) -> list[str]:
    """Returns the names of a method's results whose steps no result of another has."""
    known = _steps_by_result(other).values()
    return [name for name, steps in _steps_by_result(method).items() if steps not in known]


def flagged_results(method: Method, project: Path) -> list[str]:
    """Returns the results of a publication that had a finding. Without a record, any of them may have had one."""
    flagged = earlier_choices(method, project).flagged
    return [name for name in outputs_by_result(method) if flagged is None or name in flagged]


def retracted_results(previous: Method, method: Method, project: Path) -> list[str]:
    """Returns the results of an edition that the next one lacks, or that had a finding and get other steps."""
    flagged = earlier_choices(previous, project).flagged or ()
    removed = changed_results(previous, method).removed
    return [name for name in results_with_new_steps(previous, method) if name in removed or name in flagged]


def _steps_by_result(method: Method) -> dict[str, list[object]]:
    return {
        result: [method.outputs[output].plan for output in outputs]
        for result, outputs in outputs_by_result(method).items()
    }
