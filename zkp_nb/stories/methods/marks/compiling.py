"""Compiles the analysis of a notebook, or takes an earlier compilation of the same code on the same files."""

from __future__ import annotations

import time
from collections.abc import Collection, Hashable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from zkp_nb.frontends.python.script import Script, read_source
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.compiler.compilation import Compilation
from zkp_nb.stories.compiler.conventions.cut_points import CutPoint
from zkp_nb.stories.compiler.prepared.plain_values import Preparation
from zkp_nb.stories.methods.marks.prepared import start_preparation
from zkp_nb.stories.methods.running.prefixes import stamp_named_files
from zkp_nb.stories.methods.running.runs import Worker
from zkp_nb.table.sources.patterns import is_pattern
from zkp_nb.util.scratch import LastingFolder
from zkp_nb.util.stamps import Stamps, stamp_of


@dataclass(frozen=True)
class CompiledNotebook:
    """A compilation, with the folder that lasts as long as it does.

    Attributes:
        preparation: None if the method is for other data too.
        prepared_folder: holds the files of the prepared sources.
        seen: the files that the compiler or a plain run may have read.
    """

    compilation: Compilation
    preparation: Preparation | None
    prepared_folder: LastingFolder
    seen: Stamps


def compile_notebook(
    script: Script,
    worker: Worker,
    edited: Collection[int],
    given: Mapping[CutPoint, Path],
    earlier: dict[Hashable, CompiledNotebook],
    *,
    tries_steps: bool = False,
) -> CompiledNotebook:
    """The compilation, which becomes the latest of `earlier`. The other arguments are as in `start_preparation`."""
    cells = read_source(Path(script.path), script.folder).cells
    # Results are left out after the compilation.
    options = replace(script, shown=script.shown._replace(without=()))
    values = tuple((point, path, stamp_of(path)) for point, path in given.items())
    key = options, cells, min(edited, default=0), values, tries_steps
    compiled = earlier.pop(key, None)
    if compiled is None or not compiled.seen.are_current():
        compiled = _compile(script, "\n".join(cells), worker, edited, given, tries_steps)
    earlier[key] = compiled
    return compiled


def _compile(
    script: Script,
    code: str,
    worker: Worker,
    edited: Collection[int],
    given: Mapping[CutPoint, Path],
    tries_steps: bool,
) -> CompiledNotebook:
    started = time.time_ns()
    seen = Stamps()
    stamp_named_files(code, str(script.folder), seen)
    prepared_folder = LastingFolder()
    preparation = None
    if script.mode.allows_unproven:
        preparation = start_preparation(script, worker, edited, given, prepared_folder.path, seen)
        preparation.tries_steps = tries_steps
    compilation = compile_script(script, _preparation=preparation)
    for path in compilation.opened_files:
        if not is_pattern(path):
            seen.add(str(path), started)
    return CompiledNotebook(compilation, preparation, prepared_folder, seen)
