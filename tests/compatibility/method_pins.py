"""What a verifier derives from a method file, and then compares with a receipt, a record or an id."""

from tests.compatibility.fixtures import digest
from zkp_nb.formats.methods.output_rules import guarded_output, method_overlaps
from zkp_nb.formats.output_rules.rewriting import Rewrite
from zkp_nb.formats.plan.sharing import to_shared
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.stories.methods.evaluation.published import published_rows
from zkp_nb.table import from_frame
from zkp_nb.table.recorded.libraries import read_source
from zkp_nb.verification.output_files.content import file_bytes
from zkp_nb.verification.output_files.shown import showings_of
from zkp_nb.verification.shown_cells import ShownNotebook, _fill_cells
from zkp_nb.verification.shown_text import figure_texts
from zkp_nb.verification.standard.recognition import recognise

CATEGORIES = {"string": ["X", "é", "F"], "number": ["2025", "999", "-0.5"], "bool": ["true", "false"]}


def pin_of(method):
    categories = {
        name: {rule.name: CATEGORIES[rule.type] for rule in template.categories}
        for name, template in method.outputs.items()
    }
    plans = [template.instance(categories[name], ()) for name, template in method.outputs.items()]
    pin = {
        "ids": [method.id, method.agreement_id],
        "readings": [source.reading.label for source in method.sources.values() if source.reading],
        "instances": _digest_of(plans),
    }
    if standard := recognise(method):
        pin["standard"] = {field: standard.to_json()[field] for field in ("name", "edition", "settings")}
    if method.rule:
        pin["checks"] = _digest_of(Rewrite(plan, method.rule, method.schemas).plan for plan in plans)
        guards = [overlap.guard for overlap in method_overlaps(method, categories)]
        pin["overlaps"] = [guarded_output(method), len(guards), _digest_of(guards)]
    return pin


def _digest_of(plans):
    return digest([*map(to_shared, plans)])


def shown_texts(method, published):
    """The text of each cell and text file, and the figures that an HTML report must hold."""
    cells = [showings_of(cell.results, method.files, published) for cell in method.notebook.cells]
    text_files = [file for file in method.files if file.format == "text"]
    return {
        "cells": ["".join(showing.text for showing in showings) for showings in cells],
        "files": {file.path: file_bytes(file, published).decode() for file in text_files},
        "figures": [*figure_texts(ShownNotebook([*_fill_cells(method, published)], ()))],
    }


def published_in(pin):
    """The record and the rows of each output."""
    return {
        output: (DatasetRecord.model_validate_json(record), (*map(tuple, rows),))
        for output, (record, rows) in pin["tables"].items()
    }


def drawn_charts(method, published):
    """The labels and points of each chart, by result. Its picture may change."""
    charts = {}
    for showing in showings_of([*method.notebook.results()], method.files, published):
        if showing.result.kind != "chart":
            continue
        chart = showing.blocks[-1].chart
        charts[showing.result.name] = {
            **{field: [*getattr(chart, field)] for field in ("categories", "series", "panels")},
            "points": [
                [point.panel, point.series, point.position, point.end, *point.values]
                for point in chart.points
            ],
        }
    return charts


def shaded_cells(method, published):
    """The row, the column and the colour of each shaded cell, by result."""
    return {
        showing.result.name: [[*place, colour] for place, colour in sorted(block.colours.items())]
        for showing in showings_of(list(method.notebook.results()), method.files, published)
        for block in showing.blocks
        if getattr(block, "colours", None)
    }


def reading_of(audit):
    """What a reader's program derives from a publication, without the wording."""
    document = audit.to_json()
    steps = (document.get("flow") or {}).get("steps", ())
    return {
        "method": pin_of(audit.method),
        "figures": list(figure_texts(audit._shown)),
        "prepared": sorted(audit.prepared),
        "rows": [step["rows"] for step in steps],
    }


def table_read_by(method, path):
    """The types and cells that a custodian signs. The analyst must get the same from the same file."""
    (source,) = method.sources.values()
    table = from_frame(read_source(source.reading, path))
    return {
        "columns": [[column.name, column.type.to_json(), column.nullable] for column in table.columns],
        "rows": [*map(list, published_rows(table, "source"))],
    }
