"""Writes the dummy files, and says what they took from the real ones."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Final

import pyarrow as pa

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import TableError
from zkp_nb.progress import Progress, with_progress_bar
from zkp_nb.stories.dummies.columns import MIN_PEOPLE, is_empty
from zkp_nb.stories.dummies.files import Cells, OpenedFile, Sheet, open_file
from zkp_nb.stories.dummies.tables import MAX_ROWS, TableModel, link_keys
from zkp_nb.stories.methods.checks.review.people import find_people
from zkp_nb.table import DataFile, Table, from_frame
from zkp_nb.table.files import data_file
from zkp_nb.table.sources.patterns import is_pattern, matching_files
from zkp_nb.util.files import write_atomically
from zkp_nb.util.text import printable

_STAGE: Final = "Making dummy files"


@dataclass(frozen=True)
class DummyFiles:
    """The outcome of `make_dummy_files`. Print it, and read it before you pass the files on.

    Attributes:
        notes: whom the rows were taken to be about, and every heading and real value that the files hold.
    """

    folder: Path
    paths: tuple[Path, ...]
    notes: tuple[str, ...] = field(repr=False)

    def __str__(self) -> str:
        return "\n".join(map(printable, [*self.notes, f"Wrote {listed(map(str, self.paths))}."]))

    def _repr_mimebundle_(self, **_: object) -> dict[str, str]:
        return {"text/plain": str(self)}


@with_progress_bar
def make_dummy_files(
    files: str | os.PathLike[str] | Sequence[str | os.PathLike[str]],
    out: str | os.PathLike[str] = "dummy",
    *,
    rows: int | None = None,
    person: str | Sequence[str] | None = None,
    force: bool = False,
    progress: Progress | None = None,
) -> DummyFiles:
    """Writes made-up files with the names, columns, types and kinds of empty cell of real ones, for `agree`.

    Their keys join. The only real values in them are categories and codes that at least ten people share.

    Args:
        files: paths, patterns or `DataFile`s. Give all files of a script in one call, so that their keys match.
        out: the folder. A file keeps its path below the working directory.
        rows: of each table; by default 200, or more for many categories.
        person: the column that identifies a person, as `COLUMN` or `TABLE=COLUMN`. By default it is inferred.
        force: replace files in the folder. A real file is never replaced.
        progress: is called with a stage, the work done and its total. If it is left out, a bar is shown.

    Raises:
        ZkpError: a file cannot be read, or has a format that cannot be written.

    Examples:
        >>> zkp.make_dummy_files("payroll.csv", "for the reader").paths[0].name
        'payroll.csv'
    """
    if rows is not None and (type(rows) is not int or not MIN_PEOPLE <= rows <= MAX_ROWS):
        raise TableError(f"The number of dummy rows must be from {MIN_PEOPLE} to {MAX_ROWS:,}.")
    targets = _targets(_listed_files(files), Path(out), force)
    opened = {target: open_file(file) for target, file in targets.items()}
    sheets = _named_sheets(opened, Path(out))
    people = find_people({name: _as_table(sheet) for name, sheet in sheets.items()}, person or ())
    models = {}
    for done, (name, sheet) in enumerate(sheets.items()):
        if progress:
            progress(_STAGE, done, len(sheets))
        models[name] = TableModel(sheet, people[name])
    rows = rows or max(model.needed_rows() for model in models.values())
    links = link_keys(models, rows)
    dummies = {sheets[name]: model.invent(rows) for name, model in models.items()}
    contents = {target: _encode(target, file, dummies) for target, file in opened.items()}
    for target, content in contents.items():
        try:
            target.parent.mkdir(parents=True, exist_ok=True)
            write_atomically(target, content)
        except OSError as error:
            raise TableError(f"{target} cannot be written.", why=f"{error.strerror}.") from None
    notes = [
        *(
            f"The first row of {fence(name)} looks like the rows below it, and was copied as the header. "
            "If it is data, run again with --header-rows 0 (header_rows=0 in a DataFile)."
            for name, sheet in sheets.items()
            if sheet.has_doubtful_header
        ),
        *(
            f"The first row of {fence(name)} continues the rows below it, so it is made up like them. "
            "If it holds the column names, run again with --header-rows 1 (header_rows=1 in a DataFile)."
            for name, sheet in sheets.items()
            if sheet.is_header_made_up
        ),
        *_category_lines(models),
        *(
            f"The sheet {fence(sheet.name)} of {target.name} does not look like a table, and is left empty."
            for target, file in opened.items()
            for sheet in file.sheets
            if not sheet.columns
        ),
        *(f"These keys join: {listed(fence('.'.join(place)) for place in group)}." for group in links),
        *(own.sentence for own in people.values()),
        "If a person's name or value is listed above, give the column that identifies people "
        "with --person (person= in Python).",
    ]
    return DummyFiles(Path(out), tuple(targets), tuple(notes))


def _listed_files(files: object) -> list[DataFile]:
    given = [*files] if isinstance(files, list | tuple) else [files]
    if not given or not all(isinstance(file, str | os.PathLike) for file in given):
        raise TableError(
            "Dummy files are made from files.", todo="Give the paths of those that the script reads."
        )
    return [
        replace(file, path=path)
        for file in map(data_file, given)
        for path in (matching_files(file).values() if is_pattern(file) else [file.path])
    ]


def _targets(files: Sequence[DataFile], folder: Path, force: bool) -> dict[Path, DataFile]:
    targets: dict[Path, DataFile] = {}
    for file in files:
        path = Path(os.path.abspath(file))
        if not path.is_file():
            raise TableError(
                f"There is no file {file.name!r} at that place.", todo="Give the path of a local file."
            )
        target = folder / (path.relative_to(Path.cwd()) if path.is_relative_to(Path.cwd()) else path.name)
        if not path.samefile(targets.setdefault(target, file)):
            raise TableError(f"Two files would become {target}.", todo="Work in a folder above both.")
    for target in filter(Path.exists, targets):
        if any(map(target.samefile, files)):
            raise TableError(f"The dummy would replace the real file {target}.", todo="Name another folder.")
        if not force:
            raise TableError(
                f"{target} exists already.",
                todo="Name another folder, or add --force (force=True in Python).",
            )
    return targets


def _named_sheets(opened: Mapping[Path, OpenedFile], folder: Path) -> dict[str, Sheet]:
    stems = Counter(target.stem for target in opened)
    sheets: dict[str, Sheet] = {}
    for target, file in opened.items():
        stem = target.stem if stems[target.stem] == 1 else target.relative_to(folder).as_posix()
        filled = [sheet for sheet in file.sheets if sheet.n_rows]
        if not filled:
            raise TableError(
                f"{target.name} has no table with rows.", todo="Check that it is the right file."
            )
        sheets |= {f"{stem} {sheet.name}" if len(filled) > 1 else stem: sheet for sheet in filled}
    return sheets


def _as_table(sheet: Sheet) -> Table:
    """With just enough types to find the people."""

    def typed(cells: Cells) -> pa.Array[Any]:
        texts = pa.array(
            [None if is_empty(cell) else str(cell).removesuffix(".0") for cell in cells], pa.string()
        )
        for kind in (pa.int64(), pa.float64()):
            with suppress(pa.ArrowInvalid):
                return texts.cast(kind)
        return texts

    return from_frame(pa.table({name: typed(cells) for name, cells in sheet.columns.items()}))


def _encode(target: Path, file: OpenedFile, dummies: Mapping[Sheet, Sheet]) -> bytes:
    try:
        return file.encode([dummies.get(sheet, sheet) for sheet in file.sheets])
    except (pa.ArrowException, ValueError, OverflowError) as error:
        raise TableError(
            f"The dummy values do not fit the column types of {target.name} ({type(error).__name__}).",
            todo="Save the table with 64-bit numbers and plain text, or as CSV.",
        ) from None


def _category_lines(models: Mapping[str, TableModel]) -> Iterator[str]:
    yield f"The headings are real, and so are these categories, which at least {MIN_PEOPLE} people share:"
    for table, model in models.items():
        yield fence(table)
        for name, column in model.columns.items():
            if column.categories:
                yield f"    {fence(name)}: {', '.join(map(str, column.categories))}"
        invented = []
        for name, column in model.columns.items():
            if words := column.real_words():
                yield f"    {fence(name)} has real words beside its numbers: {', '.join(words)}"
            elif not column.categories:
                invented.append(fence(name))
        if invented:
            yield f"    All values are made up in {listed(invented)}."
