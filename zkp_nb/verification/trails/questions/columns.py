"""Is the label the signed one, and which other columns are?"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.verification.flow.copies import join_keys_text, source_column, unchanged_columns
from zkp_nb.verification.flow.symbols import Kind, Symbol, formula_text, value_parts, walk
from zkp_nb.verification.trails.questions.answers import Answer, Line, Mark
from zkp_nb.verification.trails.questions.delivered import Delivered, File, files_text, names_text

_MAX_FORMULA: Final = 80


def answer_columns(delivered: Delivered) -> Answer:
    """Returns which columns of the files are those of a source, unchanged."""
    source_names = {
        name
        for relation in delivered.relations.tables.values()
        if relation.rows.unit.kind == Kind.SOURCE
        for name, value in relation.columns.items()
        if value.kind == Kind.COLUMN and value.name == name
    }
    files_by_label: dict[tuple[str, Symbol], list[File]] = {}
    for file in delivered.files:
        if file.label and file.label_name is not None:
            files_by_label.setdefault((file.label_name, file.label), []).append(file)
    lines = [
        _label_line(delivered, name, value, files, is_taken=name in source_names)
        for (name, value), files in files_by_label.items()
    ]
    lines += _feature_lines(delivered, is_whole_answer=not lines)
    unchanged = {file.name: _unchanged(delivered, file) for file in delivered.files}
    return Answer(tuple(lines), {"unchanged": unchanged})


def _unchanged(delivered: Delivered, file: File) -> list[str]:
    return unchanged_columns(file.dataset, delivered.relations)


def _is_signed(delivered: Delivered, value: Symbol) -> bool:
    columns = (part for part in walk([value], value_parts) if part.kind == Kind.COLUMN)
    return all(column.rows and column.rows.unit.table in delivered.signed for column in columns)


def _label_line(delivered: Delivered, name: str, value: Symbol, files: list[File], *, is_taken: bool) -> Line:
    """`is_taken` says that a source has a column of that name, for which this one could pass."""
    subject, column = f"{fence(name)} in {files_text(files)}", source_column(value, delivered.relations)
    if column and (column.name == name or not is_taken):
        origin = "the signed column" if _is_signed(delivered, value) else "the source's column"
        keys = join_keys_text(value)
        source = delivered.table_name(column.rows.unit.table) if column.rows else ""
        joined = f", and joined from {source} on {keys}" if keys else ""
        renamed = "" if column.name == name else f" {fence(column.name)}"
        return Line(Mark.FINE, f"{subject} is {origin}{renamed}, unchanged{joined}.")
    if any(name in file.unproven for file in files):
        return Line(Mark.UNKNOWN, f"It is not known where {subject} came from: a step has no proof.")
    formula = formula_text(value)
    is_shown = 0 < len(formula) <= _MAX_FORMULA and formula != name
    if not is_shown:
        return Line(
            Mark.WARNING, f"{subject} is not shown to be a column of a source. Read the steps that make it."
        )
    how = f"The steps calculate it as {fence(formula)}."
    return Line(Mark.WARNING, f"{subject} is not {'the' if is_taken else 'a'} column of the source. {how}")


def _feature_lines(delivered: Delivered, *, is_whole_answer: bool) -> Iterator[Line]:
    files = [file for file in delivered.files if file.features]
    unchanged = {file: {*_unchanged(delivered, file)} for file in files}
    unproven = [name for file in files for name in file.features if name in file.unproven]
    changed = [name for file in files for name in file.features if name not in unchanged[file]]
    kept = {name: value for file in files for name, value in file.features.items() if name not in changed}
    if files and not changed:
        is_signed = all(_is_signed(delivered, value) for file in files for value in file.features.values())
        columns = "All other columns" if any(file.label for file in files) else "All columns"
        sentence = f"{columns} of {files_text(files)} are as {'signed' if is_signed else 'in the source'}."
        yield Line(Mark.FINE if is_whole_answer else Mark.REMARK, sentence)
    elif files:
        calculated = [name for name in changed if name not in unproven]
        clauses = [f"the steps calculate or rename {names_text(calculated)}"] if calculated else []
        clauses += [f"no proof covers {names_text(unproven)}"] if unproven else []
        as_signed = f" Unchanged: {names_text(kept)}." if kept else ""
        yield Line(Mark.REMARK, f"In {files_text(files)}, {', and '.join(clauses)}.{as_signed}")
