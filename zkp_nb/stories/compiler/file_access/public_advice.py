"""Names the files that would have to be public for a value to be a constant."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.public_files import MAX_PUBLIC_BYTES
from zkp_nb.formats.plan import operators as op
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.relations.combining import one_row
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Symbolic
from zkp_nb.stories.compiler.objects.values import Many, Value, parts_of
from zkp_nb.stories.compiler.session import current
from zkp_nb.util.commands import shell_word
from zkp_nb.util.files import path_from


def public_option_advice(names: Sequence[str]) -> str:
    """The sentences that suggest `--public` for some files."""
    options = " ".join(f"--public {shell_word(name)}" for name in names)
    return (
        f"If there is nothing confidential in {listed(names, 'or')}, add {options}."
        " A public file is part of the method, and every reader sees it."
    )


def advice_for_constant(value: Value, read: Path | None = None) -> str:
    """The advice for a value that decides how a file is read. Empty unless it comes from other small files."""
    session = current()
    tables = _tables_behind(value)
    paths = {file.path for name, file in session.files.files.items() if name in tables}
    if not paths or read in paths or not all(path.is_file() for path in paths):
        return ""
    if sum(path.stat().st_size for path in paths) > MAX_PUBLIC_BYTES:
        return ""
    return public_option_advice(sorted(path_from(session.script.folder, path) for path in paths))


def _tables_behind(value: Value) -> set[str]:
    row_sets: list[object] = [join.loop.rows for join in current().control.stack if join.loop]
    for part in parts_of(value):
        if isinstance(part, Many):
            row_sets.append(part.loop.rows)
        elif isinstance(part, Scalar):
            with suppress(ZkpError):  # It is a value of a loop.
                row_sets.append(one_row([part.col.expr]))
        elif isinstance(part, Symbolic):
            row_sets.append(vars(part).get("rows"))
    return {
        table for rows in row_sets if isinstance(rows, Rows) for table in op.tables_of(rows.result(()).plan)
    }
