"""What the custodian sees before signing, and what the reader learns of accepted findings."""

from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from zkp_nb.cli import run
from zkp_nb.formats.note import NoteError
from zkp_nb.views.markup import to_html
from zkp_nb.views.page.checking import Confirmations, check_files

HANDOVER = ["handover", "payroll.csv", "--method", "total.agreement", "--correction", "New export"]


def custodian_files():
    patterns = ("custodian/handovers/*", "custodian project/frames/*/*", "*.handover", "*.signed.*")
    return {path: path.read_bytes() for pattern in patterns for path in Path().glob(pattern)}


def test_the_preview_has_the_figures_that_are_proven(job):
    preview = job.handover.preview
    assert preview.rows == {"payroll": 4}
    assert [*preview.tables["total"].lines()] == [*job.result.tables["total"].lines()]


def test_a_dry_run_names_small_figures_and_signs_nothing(job):
    before = custodian_files()
    payroll = pd.DataFrame({"sex": [*"FFFFFMMMM"], "pay": 10})
    preview = zkp.make_handover(payroll, "total.agreement", correction="New", dry_run=True)
    assert preview.tables["total"].values == (("F", "50"), ("M", "40"))
    assert preview.small_figures == (("total", "pay", ("M",), 4),)
    assert "2 figures about fewer than 10 people, the smallest about 4 people" in str(preview)
    assert custodian_files() == before


def test_an_accepted_finding_reaches_the_reader_without_its_cells(job, capsys):
    Path("payroll.csv").write_text("name,sex,pay,team\nAda,F,31,a\nBo,M,29,b\nTotal of Secret,M,60,\n")
    before = custodian_files()
    assert run(HANDOVER) == 1
    refusal = capsys.readouterr().err
    assert "row 4: `name` is 'Total of Secret'" in refusal
    assert "--accept totals-row" in refusal
    assert run([*HANDOVER, "--accept", "totals-row", "--dry-run"]) == 0
    assert "Nothing was signed" in capsys.readouterr().out
    assert custodian_files() == before

    assert run([*HANDOVER, "--accept", "totals-row", "--on-findings", "publish"]) == 0
    printed = "".join(capsys.readouterr())
    assert "Send payroll.handover only to the analyst" in printed
    assert len(printed[printed.index("The method reads 3 rows") :].splitlines()) <= 12 + 4
    with party("analyst"):
        result = zkp.prove_result("payroll.handover", out="new.result")
    with party("union"):
        assert run(["check", "new.result", "--method", "total.agreement", "--report", "report.html"]) == 0
    page, _ = check_files(
        {"new.result": Path("new.result").read_bytes()}, Confirmations({}, job.agreement.id)
    )
    for text in (capsys.readouterr().out, to_html(page), Path("report.html").read_text("utf-8")):
        assert "accepted a warning about the data: rows that look like totals" in text
        assert "of Secret" not in text
    (statement,) = result.statements
    with pytest.raises(NoteError, match="wrong"):
        statement.model_copy(update={"accepted": ()}).check_signature()


@pytest.mark.slow("methods")
def test_a_notebook_is_previewed_as_it_will_be_shown(job):
    Path("shown.py").write_text(
        "import pandas as pd\nstaff = pd.read_csv('payroll.csv')\n"
        "print(f'Mean pay: {staff.pay.mean():.1f}')\nprint(staff.groupby('sex').pay.max())\n"
    )
    agreement = zkp.agree("shown.py", by="Union", custodians=job.key, setup="total.agreement", check=False)
    preview = zkp.make_handover("payroll.csv", agreement, dry_run=True)
    assert "> Mean pay: «1.5»" in str(preview)
    assert sorted(figure.rows for figure in preview.small_figures) == [1, 1, 2]
