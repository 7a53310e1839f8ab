"""Articles and questions in SQL, which are reviewed without a project or a proof."""

from dataclasses import dataclass, field, replace
from functools import cache

import pandas as pd
import polars as pl

from zkp_nb.formats.methods.document import Method, MethodSource, type_family
from zkp_nb.formats.methods.notebook import Notebook, NotebookCell, ShownResult, TablePart
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.stories.compiler.sql.queries import _kind, _template
from zkp_nb.stories.methods.checks.cumulative.comparing import cumulative_findings
from zkp_nb.stories.methods.checks.cumulative.recording import article_footprint
from zkp_nb.stories.methods.checks.review.reviewing import Reviewer, people_in, traced_evaluation
from zkp_nb.stories.questions.allowed import needed_consents
from zkp_nb.stories.questions.limits import check_question
from zkp_nb.stories.questions.reviewing import review_question
from zkp_nb.stories.questions.story_cells import story_splits

NO_COUNT = "and is no count or share"
ARTICLE = (
    "SELECT sex, avg(pay) a, avg(pay / hours) b, avg(age) c FROM staff GROUP BY sex",
    "SELECT shift, count(*) n, avg(is_ill) ill FROM staff GROUP BY shift",
)
COUNTS = ("SELECT sex, count(*) n, avg(is_ill) ill FROM staff WHERE age > 0 AND pay > 0 GROUP BY sex",)
"""A story without amounts, so that answers about it can be covered."""


def staff_table(rows=120):
    """Only one person is 44, and one earns over 90,000."""
    ages = [age + (age == 44) for age in (22 + row * 13 % 41 for row in range(rows))]
    ages[7] = 44
    pay = [30_000 + row * 7919 % 20_011 for row in range(rows)]
    pay[11] = 99_000
    return pd.DataFrame(
        {
            "name": [f"Person {row}" for row in range(rows)],
            "sex": ["FM"[row % 2] for row in range(rows)],
            "shift": [("day", "late", "night")[row % 3] for row in range(rows)],
            "pay": pay,
            "age": ages,
            "hours": [20 + row % 7 * 3 for row in range(rows)],
            "is_ill": [int(row % 5 < 2) for row in range(rows)],
            "religion": ["abc"[row % 7 % 3] for row in range(rows)],
        }
    )


def sql_method(frames, *queries, about=""):
    schemas = {name: pl.from_pandas(frame).schema for name, frame in frames.items()}
    kinds = {name: {column: _kind(type_) for column, type_ in own.items()} for name, own in schemas.items()}
    headers = {name: schema.to_frame() for name, schema in schemas.items()}
    outputs = {f"line_{number}": _template(query, headers, kinds) for number, query in enumerate(queries, 1)}
    return method_of(outputs, kinds, about)


def method_of(outputs, kinds, about):
    read = {source for template in outputs.values() for source in template.sources}
    families = {
        name: {column: type_family(kind) for column, kind in kinds[name].items()} for name in sorted(read)
    }
    results = (
        ShownResult(name=name, kind="value", status="confirmed", parts=(TablePart(output=name),))
        for name in outputs
    )
    return Method(
        version=5,
        name="story",
        author_vouches=True,
        about=about,
        sources={name: MethodSource(columns=columns, dataset="a" * 64) for name, columns in families.items()},
        notebook=Notebook(cells=(NotebookCell(kind="code", results=tuple(results)),)),
        outputs=outputs,
    )


@dataclass
class Desk:
    """An author's project, which remembers the footprints of what it publishes."""

    frames: dict
    article: Method | None = None
    footprints: list = field(default_factory=list)
    is_covered: bool = False

    def publish(self, *queries):
        """Returns the findings against the earlier publications."""
        method = self.article = sql_method(self.frames, *queries)
        tables = self._tables(method)
        reviewer = Reviewer(
            traced_evaluation(method, tables), list(method.outputs), people_in(method, tables, ())
        )
        footprint = article_footprint(method, tables, reviewer, ())
        splits = story_splits(method, {name: name for name in tables}, tables)
        findings = cumulative_findings(footprint, self.footprints, is_strict=False)
        self.footprints.append((f"article {len(self.footprints) + 1}", replace(footprint, splits=splits)))
        return [*map(str, findings)]

    def explore(self, query):
        """Publishes a further story, while questions stay about the present one."""
        article = self.article
        self.publish(query)
        self.article = article

    def question(self, *queries):
        return sql_method(self.frames, *queries, about=self.article.reference)

    def consents(self, question):
        check_question(question)
        records = {name: table.record for name, table in self._tables(question).items()}
        return needed_consents(question, self.article, records)

    def answer(self, *queries):
        """Publishes the answer unless it has a finding, and returns the findings."""
        question = self.question(*queries)
        assert self.consents(question) == []
        return self.review(question)

    def accept(self, *queries):
        """Like `answer`, for an author who accepts that it is not covered. Returns the other findings."""
        question = self.question(*queries)
        assert self.consents(question) == []
        return self.review(question, accepted="The answer is not covered")

    def review(self, question, *, accepts_covered=False, accepted=None):
        tables = self._tables(question)
        reviewed = review_question(question, self.article, tables, people_in(question, tables, ()))
        comparison = reviewed.compared_with(self.footprints)
        self.is_covered = comparison.is_covered
        findings = [own for own in map(str, comparison.findings) if not (accepted and accepted in own)]
        if not findings or (accepts_covered and self.is_covered):
            self.footprints.append((f"answer {len(self.footprints) + 1}", comparison.footprint))
        return findings

    def _tables(self, method):
        return bind_frames({name: self.frames[name] for name in method.sources})


def published_desk(table=None, queries=ARTICLE):
    if table is None and queries == ARTICLE:
        usual = _usual_desk()
        return Desk(dict(usual.frames), usual.article, list(usual.footprints))
    desk = Desk({"staff": staff_table() if table is None else table})
    desk.publish(*queries)
    return desk


@cache
def _usual_desk():
    return published_desk(staff_table())
