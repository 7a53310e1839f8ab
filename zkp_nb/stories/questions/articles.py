"""What an asker learns about an article's tables from its result."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import rows_text
from zkp_nb.errors import MethodError
from zkp_nb.formats.bundles import open_bundle
from zkp_nb.formats.datasets import DatasetRecord
from zkp_nb.formats.embedded import embedded_result, is_html
from zkp_nb.formats.methods.document import Method, file_stem, type_family
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.stories.questions.terms import Vocabulary, term_text
from zkp_nb.util.commands import shell_command
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.editions.following import fetch_linked
from zkp_nb.verification.register.fetching import fetch_file
from zkp_nb.verification.register.links import is_link, parse_link
from zkp_nb.verification.result_check import check_result


@dataclass(frozen=True)
class Article:
    """An author's publication that can be asked about.

    Attributes:
        path: its result file, its page, or its link.
        records: the public record of each source.
    """

    path: Path | str
    method: Method
    records: Mapping[str, DatasetRecord]

    @classmethod
    def read(cls, given: str | os.PathLike[str]) -> Article:
        """Checks a result file, the result in a saved page, or the newest edition at a link.

        Raises:
            ZkpError: it is invalid or cannot be fetched, or no question about it has an answer.
        """
        name = os.fspath(given)
        result = _result_in(name)
        with open_bundle(result, "result", name=name) as bundle:
            method = Method.in_bundle(bundle)
        _require_answerable(method, name)
        audit = check_result(result, online=False)
        if audit.status == "failed":
            failure = next(finding for finding in audit.failures if finding.status == "failed")
            raise MethodError(
                f"{name} fails its check.", why=failure.detail, todo="Ask its author for it again."
            )
        records = {name: audit.trace.records[source.dataset] for name, source in method.sources.items()}
        return cls(name if is_link(name) else Path(name), method, records)

    def families(self, table: str) -> dict[str, str]:
        """The type of each column of a table, as a method names it."""
        return {column.name: type_family(column.type["kind"]) for column in self.records[table].data_columns}

    def file_name(self, table: str) -> str:
        """The file from which a question in Python reads a table. Only Parquet keeps the type of a time."""
        is_plain = set(self.families(table).values()) <= {"number", "string"}
        stems = [file_stem(name) for name in self.records]
        stem = file_stem(table)
        if stems.count(stem) > 1:
            stem += f"_{list(self.records).index(table) + 1}"
        return f"{stem}.csv" if is_plain else f"{stem}.parquet"

    def reading_advice(self, table: str) -> str:
        """How a question names a table."""
        file = self.file_name(table)
        return f'pd.read_{Path(file).suffix[1:]}("{file}"), the same in polars, or FROM {identifier(table)}'

    def lines(self) -> Iterator[str]:
        """Yields the tables, columns and formulas that a question can use."""
        vocabulary = Vocabulary(self.method)
        yield f"A question about {fence(self.method.name)} can read these tables."
        for table, record in self.records.items():
            mark = ", prepared by the author without a proof" if self.method.sources[table].prepared else ""
            yield ""
            yield f"{fence(table)} ({rows_text(record)}{mark}): {self.reading_advice(table)}"
            columns = {True: list[str](), False: list[str]()}
            for column, family in self.families(table).items():
                columns[vocabulary.has_column(table, column)].append(f"{identifier(column)} ({family})")
            yield f"  The article's columns: {', '.join(columns[True]) or 'none'}"
            if columns[False]:
                yield f"  Only with the author's consent: {', '.join(columns[False])}"
        if formulas := vocabulary.formulas():
            yield from ("", "The article's formulas:")
            yield from (f"  {text}" for text in dict.fromkeys(map(term_text, formulas)))
        yield ""
        yield "Filter, group and aggregate the article's columns and formulas, and print the result. Then run:"
        yield f"  {shell_command('zkp', 'agree', 'question.py', '--about', self.path)}"


def _result_in(name: str) -> str | bytes:
    """The result file that a link or a page leads to. Any other name is that of the file itself."""
    if is_link(name):
        link = parse_link(name)
        return fetch_linked(link, link.agreement_id, fetch_file)[0]
    if not is_html(name):
        return name
    result = embedded_result(name)
    if result is None:
        raise MethodError(
            f"{name} holds no result.",
            why="It may be a report, or a page that fetches its result from a register.",
            todo="Give the story's link in quotes, the page that its author wrote, or its result file.",
        )
    return result


def _require_answerable(method: Method, name: str) -> None:
    what = f"A question about {name} cannot be answered."
    if method.about:
        raise MethodError(what, why="It is itself an answer.", todo="Give the result of its article.")
    if not method.author_vouches:
        raise MethodError(
            what,
            why="Its data came from a custodian, who handed them over for one agreed method.",
            todo=Reason(
                "Propose a new agreement to the custodian, with `zkp agree` and without --about.",
                code="about-command",
            ),
        )
    if not all(source.dataset for source in method.sources.values()):
        raise MethodError(
            what,
            why="An earlier release published it, and did not keep the secret that opens its commitment to the data.",
            todo="Ask its author to publish it again, and then ask about the new result.",
        )
