"""Draws published values, and the data that they came from, for cards, pages and reports."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, name_of, names_of, rows_text
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.util.text import printable
from zkp_nb.verification.published import PublishedTable, published_tables
from zkp_nb.verification.results import Results
from zkp_nb.verification.signers import TableSigner, table_signers
from zkp_nb.verification.verdict import output_ids
from zkp_nb.views.markup import Content, Element, element, folded, prose, table
from zkp_nb.views.summary import Summary, summary_of

# What fits a card, or a part of a printed page.
_MAX_ROWS: Final = 12
_MAX_COLUMNS: Final = 8
_MAX_SIGNERS: Final = 3

_NO_METHOD: Final = (
    "A receipt alone does not show that its steps were agreed. "
    "To check that, run `zkp audit FILE --method METHOD`."
)


def is_cut(published: PublishedTable) -> bool:
    """Whether `first_values` leaves any out."""
    return len(published.values) > _MAX_ROWS or len(published.columns) > _MAX_COLUMNS


def first_values(published: PublishedTable) -> Content:
    """Returns the first rows and columns, and says so if there are more."""
    height, width = len(published.values), len(published.columns)
    sizes = ((_MAX_ROWS, height, "rows"), (_MAX_COLUMNS, width, "columns"))
    cuts = [f"{limit} of {size:,} {noun}" for limit, size, noun in sizes if size > limit]
    note = f"The first {' and '.join(cuts)}." if cuts else "" if height else "No rows."
    return [
        _grid(published, range(width)[:_MAX_COLUMNS], _MAX_ROWS),
        element("p", note, class_="zkp-quiet") if note else None,
    ]


def all_values(published: PublishedTable) -> Content:
    """Returns every value. A wide table is split into blocks that fit a page, and each repeats the labels."""
    positions = range(len(published.columns))
    labels = min(max(published.labels, 1), _MAX_COLUMNS // 2)
    step = _MAX_COLUMNS - labels
    return [
        _grid(published, [*positions[:labels], *positions[start : start + step]], None)
        for start in positions[labels::step] or [labels]
    ]


def _grid(published: PublishedTable, positions: Sequence[int], limit: int | None) -> Element:
    def cell(texts: Sequence[str | None], position: int, scope: str) -> Element:
        text = texts[position]
        return element(
            "th" if scope else "td",
            element("i", "null") if text is None else printable(text),
            class_="zkp-number" if published.numeric[position] else "",
            **({"scope": scope} if scope else {}),
        )

    head = element("tr", (cell(published.columns, position, "col") for position in positions))
    body = (
        element("tr", (cell(row, position, "row" * (position < published.labels)) for position in positions))
        for row in published.values[:limit]
    )
    grid = element(
        "table",
        element("thead", head),
        element("tbody", body),
        class_="zkp-values",
        aria_label=published.name,
    )
    # The last two classes keep Jupyter from typesetting text between dollar signs.
    return element("div", grid, class_="zkp-scroll tex2jax_ignore mathjax_ignore")


def key_line(key: str) -> Element:
    """Returns a whole public key, since anyone can reuse a name and can find a key with the same short id."""
    return element("span", f" Key {key}", class_="zkp-public-key")


def source_lines(
    name: str,
    record: DatasetRecord,
    signers: Sequence[TableSigner],
    *,
    is_pinned: bool = False,
    dataset: str = "",
    repeats_signers: bool = False,
    is_signed: bool = False,
) -> Content:
    """Returns a source, given by its fenced name, with its signers and what each signature is worth.

    Args:
        dataset: sentences on its id.
        repeats_signers: the source above it has the same signers.
        is_signed: a signer whom the reader knows vouches for it.
    """
    about = prose(f"{name}, {rows_text(record)}{', with the id that the policy gives' * is_pinned}. ")
    custodians = [signer for signer in signers if signer.is_custodian]
    shown = custodians or [signer for signer in signers if not signer.is_author] or signers
    more = len(shown) - _MAX_SIGNERS
    signatures = list(map(_signature, shown[:_MAX_SIGNERS]))
    if repeats_signers and len(shown) == 1 and shown[0].is_author:
        signatures = ["Also signed with the author's own key."]
    elif is_signed and len(shown) == 1 and shown[0].is_author:
        signatures = [["Published by ", element("b", shown[0].name), ".", key_line(shown[0].key)]]
    return element(
        "p",
        about,
        signatures or "No custodian's signature comes with it.",
        f"And by {count_of(more, 'more key')}." if more > 0 else None,
        element("span", f" {dataset}", class_="zkp-public-key") if dataset else None,
    )


def _signature(signer: TableSigner) -> Content:
    if signer.is_custodian:
        return ["Signed by its custodian ", element("b", signer.name), ", as required.", key_line(signer.key)]
    caveat = (
        "That is the author's own key, so nobody else vouches for the data."
        if signer.is_author
        else "This key is not confirmed, and anyone can use that name: ask the custodian whether it is theirs."
    )
    return [
        ["Signed as ", element("b", signer.name), ". "],
        element("span", caveat, class_="zkp-caveat"),
        key_line(signer.key),
    ]


def receipt_summary(
    results: Results,
    sentence: str,
    published: PublishedTable | None,
    file: ReceiptFile | None = None,
    own_key: str = "",
) -> Summary:
    """Returns what a receipt's card leads with: its published values, or else its statements; then its data.

    Args:
        own_key: that of the user who sees it, whose own signature on a table needs no warning.
    """
    summary = summary_of(results, sentence)
    sources = _sources(file, own_key, has_values=published is not None) if file else []
    rows: list[Sequence[Content]] = [("Data", sources)] if sources else []
    if published is None:
        data = table("", (), rows, "zkp-basis") if rows else None
        # A receipt that several outputs share holds the values of each.
        outputs = published_tables(file, file.records()) if file else ()
        values = [
            folded(f"Published values of {printable(output.name)}", all_values(output)) for output in outputs
        ]
        caveat = element("p", prose(_NO_METHOD)) if outputs else None
        return summary._replace(body=element("div", values, caveat, summary.body.children, data))
    rows += [
        ("Method", [element("p", summary.headline), folded("The author's steps", summary.body)]),
        ("Open", prose(_NO_METHOD)),
    ]
    body = element(
        "div",
        first_values(published),
        folded("All values", all_values(published)) if is_cut(published) else None,
        table("", (), rows, "zkp-basis"),
    )
    return Summary(
        element("span", prose(f"Published values of {fence(published.name)}")), body, summary.complete
    )


def _sources(file: ReceiptFile, own_key: str, *, has_values: bool) -> list[Content]:
    """The tables that a receipt starts from, if it has values or someone but its author signed one."""
    if not (has_values or file.signatures or file.table_signatures):
        return []
    derived = {output for entry in file.entries for output in output_ids(entry)}
    records = {record.id: record for record in file.shown_records() if record.id not in derived}
    signers = {source: table_signers([file], source) for source in records}
    others = (signer for keys in signers.values() for signer in keys if signer.key != own_key)
    if not has_values and all(signer.is_author for signer in others):
        return []
    names = names_of(file.records())
    return [
        source_lines(name_of(names, source), record, signers[source]) for source, record in records.items()
    ]
