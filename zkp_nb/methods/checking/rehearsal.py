"""Takes an output through every step of publishing but the proof, so that a method fails when it is made."""

from __future__ import annotations

from pathlib import Path

from zkp_nb.formats.methods.document import output_name
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.methods.checking.comparison import typed_like_sources
from zkp_nb.methods.checking.evaluation import Tables, instantiate
from zkp_nb.methods.published import check_published_file, published_rows
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.project.outputs import fit_plan
from zkp_nb.table import Table


def rehearse(template: Template, tables: Tables, written: Table, file: Path) -> None:
    """Lowers the template with its witness, and checks the file as an audit would.

    Raises:
        ZkpError: the table that was written to the file cannot be proven or published.
    """
    plan, name = instantiate(template, tables, written.names), output_name(file)
    sources = {source: tables[source] for source in tables_of(plan)}
    output = typed_like_sources(written, sources)
    fit_plan(plan, sources, output)
    check_published_file(file, uncommitted(output, name).record, published_rows(output, name))
