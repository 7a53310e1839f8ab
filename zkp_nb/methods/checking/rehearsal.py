"""Takes an output through every step of publishing but the proof, so that a method fails when it is made."""

from __future__ import annotations

from pathlib import Path

from zkp_nb.errors import StatementError
from zkp_nb.formats.methods.document import output_name
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.methods.checking.comparison import typed_like_sources, with_text_like
from zkp_nb.methods.checking.evaluation import Tables, evaluate_plan, instantiate
from zkp_nb.methods.published import check_published_file, published_rows
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.proving.project.outputs import fit_plan
from zkp_nb.table import from_frame


def rehearse(template: Template, tables: Tables, frame: object, file: Path) -> None:
    """Lowers the template with its witness, and checks the file as an audit would.

    Raises:
        ZkpError: the table that was written to the file cannot be proven or published.
    """
    written = from_frame(frame)
    plan, name = instantiate(template, tables, written.names), output_name(file)
    sources = {source: tables[source] for source in tables_of(plan)}
    output = typed_like_sources(written, sources)
    try:
        fit_plan(plan, sources, output)
    except StatementError:
        if (retyped := with_text_like(evaluate_plan(plan, tables), frame)) is frame:
            raise
        output = typed_like_sources(from_frame(retyped), sources)
        fit_plan(plan, sources, output)
    check_published_file(file, uncommitted(output, name).record, published_rows(output, name))
