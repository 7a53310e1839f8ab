"""Keeps a report from adding a source to the method of a script. `stable_sources` gives the reason."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

from zkp_nb.compiler.compilation import Compilation
from zkp_nb.compiler.file_access.sources import sources_of
from zkp_nb.compiler.source.script import Script
from zkp_nb.errors import MethodError
from zkp_nb.methods.assembly.choosing import Selection
from zkp_nb.methods.making.draft import MakingOptions
from zkp_nb.methods.making.stable_sources import further_source_causes, identity_of
from zkp_nb.methods.making.version_3_method import Version3Method


def reports_of_further_sources(
    script: Script, compilation: Compilation, options: MakingOptions
) -> dict[Path, str]:
    """The outputs that need a source which version 3 lacks, each with the cause for leaving it out."""
    tables = [output for output in compilation.outputs if not output.report]
    if script.is_query or len(compilation.sources) < 2 or sources_of(tables) == compilation.sources.keys():
        return {}
    earlier = Version3Method(replace(script, answers=compilation.answers), options).compilation
    try:
        outputs = Selection(script, earlier, options.publish).outputs
    except MethodError:
        return {}
    if earlier.problems or any(output.problems for output in outputs):
        return {}
    identities = {identity_of(earlier.sources[name]) for name in sources_of(outputs)}
    expected = {name for name, file in compilation.sources.items() if identity_of(file) in identities}
    return further_source_causes(compilation.outputs, expected | options.named_sources)
