"""A page shows the result that it was written for, with its article."""

from pathlib import Path

import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.stories.results.conftest import party
from zkp_nb.cli import cli
from zkp_nb.views.page.result_page import write_result_page


def assert_is_page_of(page, result, agreement_id):
    expected = write_result_page(Path("expected.html"), Path(result), agreement_id)
    is_equal = Path(page).read_bytes() == expected.read_bytes()  # pytest would print both.
    assert is_equal


@pytest.mark.slow("page")
def test_zkp_page_keeps_the_article(story):
    assert CliRunner().invoke(cli, ["page", "pay.result", "--out", "again.html"]).exit_code == 0
    assert_is_page_of("again.html", "pay.result", story.published.id)
    several = CliRunner().invoke(cli, ["page", "pay.result", "pay.result"])
    assert several.exit_code == 0
    assert "For its article, give it alone" in several.output


@pytest.mark.slow("page")
def test_a_handover_renews_the_page_beside_its_result(job):
    Path("total.result.html").write_text("the earlier page")
    with party("analyst"):
        said = CliRunner().invoke(cli, ["prove", "payroll.handover", "--quiet"]).output
        assert "and its page total.result.html" in said
        assert_is_page_of("total.result.html", "total.result", job.result.method.agreement_id)


@pytest.mark.slow("page")
def test_a_page_that_cannot_be_renewed_is_named(job, capsys):
    Path("total.result.html").mkdir()
    with party("analyst"):
        assert zkp.prove_result("payroll.handover").tables
    assert "total.result.html still shows the earlier result" in capsys.readouterr().err
