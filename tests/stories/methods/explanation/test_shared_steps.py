"""A method with many outputs defines each step once, under the name that its author gave to that table."""

import re

import pytest

from tests.stories.compiler.conftest import job  # noqa: F401
from zkp_nb.formats.methods.explanation.outline import explain_outputs, sections_of

LABEL = r"\[\w+(?: \{\w+\})*\]"
SCRIPT = """
assert (df.hours > 0).all()
women = df[df.sex == "F"]
men = df[df.sex == "M"]
paid_women = women[women.pay > women.hours]
paid_men = men[men.pay > men.hours]
totals = paid_men.groupby("team").pay.sum()
longest = paid_men.groupby("team").hours.max()
totals.to_csv("totals.csv")
longest.to_csv("longest.csv")
shares = pd.crosstab(df.team, df.sex, normalize="index")
shares.to_csv("shares.csv")
(100 * shares).to_csv("percent.csv")
out = paid_women.pay.mean()
"""


@pytest.fixture
def method(job):  # noqa: F811
    return job.make(SCRIPT).method


def undefined_labels(sentences):
    defined = set()
    for text, items in sentences:
        if definition := re.match(rf"(?:For each .*?, )?({LABEL}) ", text):
            defined.add(definition[1])
        yield from {*re.findall(LABEL, " ".join([text, *items]))} - defined


@pytest.mark.slow("methods")
def test_a_shared_step_or_condition_is_stated_once(method):
    assert str(method).count("`sex` is 'M'") == 1
    assert str(method).count("`hours` is more than 0") + str(method).count("`hours` is at most 0") == 1


def test_each_label_is_defined_before_it_is_used(method):
    sections = {section.heading: section.sentences for section in sections_of(method)}
    shared = sections["Steps that several outputs share:"]
    assert "{sex}" not in str(shared)
    for name, explanation in explain_outputs(method).items():
        assert not [*undefined_labels(explanation.sentences)]
        (own,) = (
            sentences for heading, sentences in sections.items() if re.match(rf'Output "?{name}\b', heading)
        )
        assert not [*undefined_labels([*shared, *own])]


def test_a_label_belongs_to_its_own_table(method):
    names = {name: {note.name for note in template.notes} for name, template in method.outputs.items()}
    assert names["longest"] - {"", "df"} == {"men", "paid_men", "longest"}
    assert names["out"] - {"", "df", "out"} == {"women", "paid_women"}
    assert "[by_team] groups [paid_men]" in str(method)


def test_a_formatted_number_reads_as_one_phrase(job):  # noqa: F811
    text = str(job.make("out = f'{df.pay.mean():,.2f}'").method)
    assert "the mean of `pay` in `staff`, rounded to 2 decimals, as text with ',' between thousands" in text
