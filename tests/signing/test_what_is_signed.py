"""A signature covers the figures that come from its table alone, under the signer's own terms."""

import re
from pathlib import Path

import pytest

from tests.signing.conftest import check, have_signed, publish, without_page
from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.results.conftest import party
from zkp_nb import cli
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.preview import preview_content
from zkp_nb.views.markup import to_html
from zkp_nb.views.verdicts import audit_view

CLAIM = "No woman is paid less."
CELLS = [
    READ,
    "print(staff.pay.sum())\nprint(staff.pay.sum() * 3)\nprint((staff.age + staff.pay.min()).sum())",
    f"print('{CLAIM}' if len(staff) > 0 else '-')",
]


def marks_in(content):
    return re.findall('<mark class="zkp-is-[^>]*>([^<]*)', to_html(content).replace("&#x27;", "'"))


def exit_code(published, *options):
    with party("reader"):
        return cli.run(["check", str(published.result), "--method", published.id, *options])


def test_only_a_complete_line_has_the_tick_and_typed_numbers_are_not_signed(story):
    publication = prepare(run_notebook(Path.cwd(), CELLS))
    others = ["◐ With the author's numbers", "○ Proven", "○ The author's text"]
    assert marks_in(preview_content(publication)) == [
        "✓ Preview",
        others[0],
        "○ Preview, without the tick",
        others[2],
    ]
    published = publish(publication, "mixed")
    audit = check(published, story.editor)
    assert marks_in(audit_view(audit)) == ["✓ Confirmed", *others]
    assert [line.partition(" (")[0] for line in audit.lines() if line.endswith(("`)",))] == [
        "✓ Confirmed",
        *others,
    ]
    assert "signed the data behind 2 of 3 results. 1 result holds typed numbers or rows." in audit.summary
    assert audit.to_json()["signed"]["signed_results"] == ["cell_2", "cell_2_3"]
    assert f"> {CLAIM}" in audit.lines()
    assert f"<pre>{CLAIM}</pre>" in to_html(audit_view(audit))

    assert exit_code(published, "--signer", story.editor) == 1
    signer = ("--signer", story.editor, "--allow", "authors-numbers")
    assert exit_code(published, *signer, "--require", "custodian") == 0
    assert exit_code(published, *signer, "--require", "all-signed") == 1
    assert exit_code(story.published, *signer, "--require", "all-signed") == 0
    assert exit_code(story.published, "--require", "all-signed") == 1


def test_a_story_for_one_of_two_signed_periods_gets_no_warning(story):
    have_signed(story.publication, period="2027")
    audit = check(publish(story.publication, "first", organisation="Acme", period="2026"), story.editor)
    assert audit.status == "confirmed"
    assert "The story names" not in audit.summary


@pytest.mark.parametrize(("option", "signed"), [("period", "2026"), ("organisation", "Acme")])
def test_other_terms_than_the_signers_are_a_warning_for_both_sides(story, capsys, option, signed):
    difference = f"The story names the {option} `other`, but the signature on `staff` is for `{signed}`."
    with without_page():
        assert cli.run(["publish", "pay.ipynb", f"--{option}", "other", "--dry-run"]) == 0
    assert f"! {difference}" in " ".join(capsys.readouterr().out.split())

    published = publish(story.publication, "other", **{option: "other"})
    audit = check(published, story.editor)
    assert audit.status == "confirmed"
    assert difference in audit.summary
    assert audit.to_json()["signed"]["differences"] == [difference]
    # A reader who knows no signer sees the author's terms too.
    assert difference.replace("`", "") in re.sub("<[^>]*>", "", to_html(audit_view(check(published))))
    assert "The story names" not in check(story.published, story.editor).summary
