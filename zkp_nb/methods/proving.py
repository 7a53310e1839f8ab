"""Proves all outputs of a method from the tables that a project has adopted. No script or notebook is involved."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.methods.output_files import files_of, path_in
from zkp_nb.methods.publishing import OutputTable, publish_file
from zkp_nb.methods.sources import MethodSources, adopted_frames
from zkp_nb.progress import Progress
from zkp_nb.proving.disclosure.merging import merged_disclosure
from zkp_nb.proving.project import Project
from zkp_nb.receipt import Receipt
from zkp_nb.verification.disclosure.report import Disclosure


class ProvenOutputs(NamedTuple):
    """The paths of the output files and their receipts, and all that the receipts make public."""

    paths: list[Path]
    disclosed: Disclosure


def prove_outputs(project: Project, method: Method, folder: Path, progress: Progress | None) -> ProvenOutputs:
    """Writes each file of a method below a folder, with a receipt for each of its tables.

    Raises:
        MethodError: a source is missing, or an output cannot be proven.
    """
    adopted = adopted_frames(project.workspace, method)
    sources = MethodSources(method, {name: frame for name, (_, frame) in adopted.items()})
    proven: dict[object, Receipt] = {}
    paths: list[Path] = []
    disclosures: list[Disclosure] = []
    for file in files_of(method):
        path = path_in(folder, file)
        tables = [
            OutputTable(table_path, None, sources, project, proven=proven)
            for table_path in file.table_paths(path).values()
        ]
        try:
            receipts = publish_file(method, file, path, tables, progress).receipts
        except ZkpError as error:
            raise MethodError("The result cannot be proven.", why=str(error)) from None
        paths.append(path)
        for table, receipt in zip(tables, receipts, strict=True):
            paths.append(receipt.save(f"{table.file}{SUFFIX}"))
            # Its properties are read from the circuit, which is cached only until the next proof.
            disclosures.append(merged_disclosure([receipt.disclosed]))
    return ProvenOutputs(paths, merged_disclosure(disclosures))
