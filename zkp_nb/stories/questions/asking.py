"""Compiles a question about an article. It needs no data and no key."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method, least_version, output_name
from zkp_nb.formats.methods.notebook import Notebook, NotebookCell, ShownResult, TablePart
from zkp_nb.formats.methods.questions import SUFFIX, asked_source
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.progress import Progress
from zkp_nb.stories.compiler.compilation import Compilation
from zkp_nb.stories.compiler.file_access.sources import with_source_names
from zkp_nb.stories.methods.assembly.assembling import ScriptRefused, reporting_invalid_names
from zkp_nb.stories.methods.making.draft import MakingOptions
from zkp_nb.stories.methods.making.pipeline import Purpose, make
from zkp_nb.stories.methods.making.purposes import QUESTION, without_self_check
from zkp_nb.stories.methods.making.scripts import compilation_of, make_method
from zkp_nb.stories.methods.making.shown import ShownDraft
from zkp_nb.stories.questions.allowed import needed_consents
from zkp_nb.stories.questions.articles import Article
from zkp_nb.stories.questions.dummy_rows import write_dummy_files
from zkp_nb.stories.questions.limits import MAX_BYTES, check_growth, check_limit, check_question
from zkp_nb.stories.questions.wording import question_lines
from zkp_nb.util.commands import shell_word
from zkp_nb.util.files import beginning, save
from zkp_nb.util.shared_work import sharing_work

_MAX_CODE: Final = 16 * 1024 * 1024
_HARMLESS_OPTIONS: Final = frozenset({"usecols", "columns", "parse_dates", "try_parse_dates"})


@dataclass(frozen=True)
class AskedQuestion:
    """A question that was written to a file.

    Attributes:
        consents: what the author must allow before it is answered.
    """

    path: Path
    method: Method
    article: Article
    consents: Sequence[str]

    def lines(self) -> Iterator[str]:
        """Yields the question in words, and what to do with it."""
        yield from question_lines(self.method, self.article.records)
        if self.consents:
            yield "The author is asked to allow each of these, and may decline:"
            yield from (f"  ! {item}" for item in self.consents)
        yield f"Wrote {self.path}, with the id {self.method.id}. It holds these steps, and no code."
        check = f"zkp check ANSWER.result --method ARTICLE_ID --question {shell_word(self.path)}"
        yield f"Send it to the author. To check the answer, run: {check}"


@sharing_work()
def ask(
    script: str | os.PathLike[str],
    article: Article,
    *,
    name: str | None = None,
    out: str | os.PathLike[str] | None = None,
    force: bool = False,
    check: bool = True,
    progress: Progress | None = None,
) -> AskedQuestion:
    """RUNS a script, a notebook or a SQL file on made-up rows, and writes it as a question.

    Raises:
        ZkpError: a result cannot be compiled, or the question is beyond the limits.
    """
    target = Path(f"{os.fspath(out or output_name(script)).removesuffix(SUFFIX)}{SUFFIX}")
    if target.exists() and not force:
        raise MethodError(
            f"{target} exists already.", todo="Name another file with --out, or replace it with --force."
        )
    code = beginning(script, _MAX_CODE, "The question")
    with TemporaryDirectory() as scratch:
        folder = Path(scratch).resolve()
        tables = write_dummy_files(article, code.decode(errors="replace"), folder)
        copy = Script(Path(script).name, folder)
        (folder / copy.path).write_bytes(code)
        title = name or output_name(script)
        if copy.is_query:
            compiled = _compile_query(copy, Path(script), article, title, check, progress)
        else:
            compiled = _compile_python(copy, article, tables, title, check, progress)
    question = _as_question(compiled, article)
    check_limit(len(question.to_bytes()), MAX_BYTES, "bytes")
    check_question(question)
    records = {table: article.records[table] for table in question.sources}
    check_growth(question, {table: record.n_rows for table, record in records.items()})
    consents = needed_consents(question, article.method, records)
    return AskedQuestion(
        save(target, SUFFIX, question.to_bytes(), "The question"), question, article, consents
    )


def _compile_python(
    script: Script,
    article: Article,
    tables: Mapping[Path, str],
    title: str,
    check: bool,
    progress: Progress | None,
) -> Method:
    script = replace(script, shown=ShownOptions(is_on=True, is_reviewed=True))
    purpose = QUESTION if check else without_self_check(QUESTION)
    draft = make(_QuestionSource(script, article, tables, title), purpose, progress)
    selection = draft.selection
    problems = [f"✗ {problem}" for problem in draft.compilation.problems]
    problems += (f"✗ {detail}" for detail in dict.fromkeys(selection.details.values()))
    withheld = (own.result.name for own in selection.results if own.result.status == "withheld")
    problems += (f"✗ {result} shows rows, and a question can ask only for aggregates." for result in withheld)
    if problems or not selection.outputs:
        raise ScriptRefused(
            f"{script.path} cannot be asked.",
            problems,
            todo=f"Print an aggregate. {_reading_advice(article)}",
        )
    return draft.method()


@dataclass(frozen=True)
class _QuestionSource:
    """A script that reads made-up rows of an article's tables, which `tables` names by their files."""

    script: Script
    article: Article
    tables: Mapping[Path, str]
    title: str

    def draft_for(self, purpose: Purpose[ShownDraft], progress: Progress | None) -> ShownDraft:
        compilation = _with_article_names(compilation_of(self.script), self.article, self.tables)
        return ShownDraft(self.script, compilation, MakingOptions(self.title))


def _with_article_names(
    compilation: Compilation, article: Article, tables: Mapping[Path, str]
) -> Compilation:
    names: dict[str, str] = {}
    for name, file in compilation.sources.items():
        table = tables.get(file.path.resolve())
        options = file.reading.options.keys() if file.reading else set()
        if table is None or table in names.values() or options - _HARMLESS_OPTIONS:
            raise MethodError(
                f"The question reads {fence(file.path.name)} twice or with options, or it is no table of the article.",
                why="A question gets each table as the article read it.",
                todo=_reading_advice(article),
            )
        names[name] = table
    return with_source_names(
        compilation, {names[old]: file for old, file in compilation.sources.items()}, names
    )


def _compile_query(
    script: Script, original: Path, article: Article, title: str, check: bool, progress: Progress | None
) -> Method:
    # The SQL parser is slow to import.
    from zkp_nb.frontends.sql.syntax import folded
    from zkp_nb.stories.compiler.sql.queries import tables_of_query

    known = {folded(table): table for table in article.records}
    renames = {}
    # An error in reading must name the user's file, and not its copy.
    for name in tables_of_query(Script(original.name, original.parent)):
        if folded(name) not in known:
            raise MethodError(f"The article has no table {fence(name)}.", todo=_reading_advice(article))
        renames[name] = known[folded(name)]
    files = (f"{name}={Path(article.file_name(table)).stem}.parquet" for name, table in renames.items())
    script = replace(script, arguments=tuple(files))
    renames = {name: table for name, table in renames.items() if name != table}
    return make_method(script, title, renames=renames, check=check, progress=progress).method


def _as_question(compiled: Method, article: Article) -> Method:
    """The compiled steps and results on the article's sources, without the asker's code, notes and Markdown."""
    sources = {}
    for name, source in compiled.sources.items():
        for column, family in source.columns.items():
            if (actual := article.families(name).get(column)) != family:
                raise MethodError(
                    f"The question reads {fence(column)} as a {family}, but the article has it as a {actual}.",
                    todo=_reading_advice(article),
                )
        sources[name] = asked_source(article.method, name, source.columns, compiled.sources)
    if compiled.notebook:
        results = tuple(compiled.notebook.results())
    else:
        results = tuple(
            ShownResult(
                name=f"line_{number}", kind="value", status="confirmed", parts=(TablePart(output=output),)
            )
            for number, output in enumerate(compiled.outputs, 1)
        )
    with reporting_invalid_names():
        return Method(
            version=least_version({"about": article.method.reference, "sources": sources}),
            name=compiled.name,
            author_vouches=True,
            about=article.method.reference,
            sources=sources,
            files=compiled.files,
            notebook=Notebook(cells=(NotebookCell(kind="code", results=results),)),
            outputs={name: own.model_copy(update={"notes": ()}) for name, own in compiled.outputs.items()},
        )


def _reading_advice(article: Article) -> str:
    return " ".join(f"Read {fence(table)} with {article.reading_advice(table)}." for table in article.records)
