"""Finds the outputs for which a handover would refuse a data file, whatever the author accepts."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from zkp_nb.errors import MethodError, TableError
from zkp_nb.formats.methods.document import Method, output_name
from zkp_nb.proving.project.source_files import read_checked_source
from zkp_nb.stories.compiler.compilation import Compilation, CompiledOutput
from zkp_nb.stories.methods.assembly.assembling import assemble_method
from zkp_nb.table.files import data_file


def find_file_faults(
    method: Method, folder: Path, compilation: Compilation, outputs: Sequence[CompiledOutput]
) -> dict[str, str]:
    """The refusal for each such output, by its name. A fault in one column spares the outputs that do not read it."""
    refusals: dict[tuple[str, str], str] = {}

    def refusal_of(part: Method, source: str) -> str:
        key = (source, part.sources[source].model_dump_json())
        if key not in refusals:
            refusals[key] = _reading_error(folder / compilation.sources[source].path, part, source)
        return refusals[key]

    faults = {}
    files = [source for source in method.sources if not compilation.sources[source]._prepared]
    for source in (source for source in files if refusal_of(method, source)):
        for output in outputs:
            alone = assemble_method(method.name, compilation, [output])
            if source in alone.sources and (refusal := refusal_of(alone, source)):
                faults[output_name(output.path)] = refusal
    return faults


def _reading_error(path: Path, method: Method, source: str) -> str:
    try:
        read_checked_source(data_file(path), method, source)
    except (MethodError, TableError) as error:
        return " ".join(filter(None, [error.what, error.why, error.todo]))
    return ""
