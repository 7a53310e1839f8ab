"""Makes a method from Python: of a script, or of the running notebook."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TypeAlias

from zkp_nb.formats.methods.document import Method, file_stem, parse_custodian
from zkp_nb.formats.output_rules.rule import AnyOutputRule
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.progress import Progress, with_progress_bar
from zkp_nb.stories.in_notebook.cell_script import notebook_title, write_cells
from zkp_nb.stories.keyword_advice import advising_keywords, with_keywords
from zkp_nb.stories.methods.making import scripts as making

Arguments: TypeAlias = Sequence[str] | Mapping[str, object]
Paths: TypeAlias = str | os.PathLike[str] | Sequence[str | os.PathLike[str]]


@advising_keywords
@with_progress_bar
def make_method(
    script: str | os.PathLike[str] | None = None, arguments: Arguments = (), *,
    custodians: str | Sequence[str] = (), name: str | None = None, rule: AnyOutputRule | None = None,
    publish: Sequence[str] = (), variables: Sequence[str] = (), renames: Mapping[str, str] | None = None,
    check: bool = True, progress: Progress | None = None, public: Paths = (),
    shown: bool = False, with_code: bool = False, with_rows: Sequence[str] = (), without: Sequence[str] = (),
) -> Method:  # fmt: skip
    """Returns the method of a script or of this notebook, to read or to propose, and prints what its check found.

    The code is RUN on its dummy data. The arguments are those of `agree`.

    Raises:
        ZkpError: the code has no method.

    Examples:
        >>> method = zkp.make_method("total.py", check=False)
        >>> method.save("total.method").name
        'total.method'
    """
    showing = ShownOptions.of(shown, with_code, with_rows, without)
    if script is None:
        name = name or notebook_title()
        script = write_cells(file_stem(name), is_shown=showing.is_on or (False if variables else None))
    method, notes, _ = making.make_method(
        script_at(script, arguments, variables, public, showing), name, publish, renames, parse_custodians(custodians),
        check=check, progress=progress, rule=rule,
    )  # fmt: skip
    for note in notes:
        print(with_keywords(note, make_method))
    return method


def script_at(
    path: str | os.PathLike[str],
    arguments: Arguments,
    variables: Sequence[str],
    public: Paths = (),
    shown: ShownOptions | None = None,
) -> Script:
    """The script, as run in the working directory."""
    names = [variables] if isinstance(variables, str) else dict.fromkeys(variables)
    if isinstance(arguments, Mapping):
        arguments = [
            f"{name}={item}"
            for name, value in arguments.items()
            for item in (value if isinstance(value, list | tuple | set) else [value])
            if item is not None
        ]
    files = [public] if isinstance(public, str | os.PathLike) else public
    return Script(
        os.fspath(path),
        Path.cwd(),
        tuple(arguments),
        variables=tuple(names),
        public=tuple(os.fspath(file) for file in files),
        shown=shown or ShownOptions(),
    )


def parse_custodians(custodians: str | Sequence[str]) -> list[tuple[str, str]]:
    """The source and the key of each."""
    return [*map(parse_custodian, [custodians] if isinstance(custodians, str) else custodians)]
