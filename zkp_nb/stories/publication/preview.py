"""The preview of a publication: the reader's page, and below it whatever else the file holds."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path

from zkp_nb.formats.methods.document import Method
from zkp_nb.stories.methods.checks.review.warnings import new_findings
from zkp_nb.stories.methods.evaluation.published import published_tables, published_values
from zkp_nb.stories.methods.marks.mark import Mark, tally
from zkp_nb.stories.publication.disclosure import beside_article_sentences
from zkp_nb.stories.publication.preparing import Publication
from zkp_nb.stories.publication.result_numbers import result_numbers, with_result_numbers
from zkp_nb.util.files import save
from zkp_nb.verification.shown_cells import ShownNotebook, notebook_with
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.markup import Content, bullets, element, prose, to_html
from zkp_nb.views.previewed_article import Annotation, PreviewedArticle
from zkp_nb.views.report import standalone_page


def preview_content(publication: Publication, without: Collection[str] | None = None) -> Content:
    """The preview.

    Args:
        without: the results that the author has switched off. With it, each result gets a switch.
    """
    marked = publication.marked
    shown = filled_notebook(publication)
    numbers = result_numbers(shown)
    annotations = _annotations(publication, without or (), numbers)
    article = PreviewedArticle(_as_published(publication), annotations, has_switches=without is not None)
    names = {name for passage in shown.passages() for name in passage.names}
    placed = {text for name in names & annotations.keys() for text in annotations[name].warnings}
    numbered = (with_result_numbers(text, numbers) for text in publication.warnings)
    others = [text for text in numbered if text not in placed]
    if placed:
        others.append("Some results below have a warning.")
    return [
        element("p", element("strong", "Results: "), f"{tally(marked.marks)}."),
        [element("p", prose(sentence)) for sentence in publication.signature_sentences()],
        warnings([*others, *marked.cautions, *publication.git_notes, *publication.answer_warnings()]),
        quiet([*(str(mark) for mark in marked.marks if not (mark.name or mark.is_published))]),
        element("section", article.whole(shown), class_="zkp-preview", aria_label="What readers see"),
        element("p", element("strong", "The file also holds")),
        bullets(beside_article_sentences(publication.method, marked)),
        quiet([*marked.own_content.dropped, *dict.fromkeys(publication.review.assumptions)]),
    ]


def write_preview(publication: Publication, path: Path) -> Path:
    """Writes the preview as a page, and returns its path."""
    if publication.site:
        publication.site.check_holds_none([path])
    title = f"Preview of {publication.notebook.name}"
    notice = "This preview is for you alone. It has no proofs, and its notes may hold values of your data."
    datasets = [element("p", element("strong", "Datasets")), bullets(publication.dataset_sentences())]
    body = to_html(warnings([notice]), preview_content(publication), datasets)
    return save(path, ".html", standalone_page(title, body).encode(), "The preview")


def _as_published(publication: Publication) -> Method:
    return publication.method.model_copy(update={"author_vouches": True})


def filled_notebook(publication: Publication) -> ShownNotebook:
    """The story with its figures, as readers will get it."""
    method = _as_published(publication)
    marked = publication.marked
    results = dict(publication.review.results)
    if method.row_counts and marked.row_counts.result:
        results[method.row_counts] = marked.row_counts.result
    values = {name: published_values(results[name], name) for name in method.outputs}
    records = {name: table.record for name, table in marked.tables.items()}
    return notebook_with(method, published_tables(method, values), values, records)


def _annotations(
    publication: Publication, without: Collection[str], numbers: Mapping[str, int]
) -> dict[str, Annotation]:
    marked = publication.marked
    annotations: dict[str, Annotation] = {}
    for mark in marked.marks:
        if not mark.name:
            continue
        outputs = marked.written_outputs.get(mark.name, ())
        names = (mark.name, *outputs)
        findings = [
            with_result_numbers(str(finding), numbers)
            for finding in new_findings(publication.review.findings)
            if finding.result in names
        ]
        notes = [] if mark.is_published or mark.name in without else [mark.explanation]
        annotation = Annotation(mark.name, findings, [*filter(None, notes)], _switch_of(mark, without))
        annotations |= dict.fromkeys(names, annotation)
    return annotations


def _switch_of(mark: Mark, without: Collection[str]) -> bool | None:
    if mark.name in without:
        return False
    return True if mark.state in ("confirmable", "prepared", "constant") else None
