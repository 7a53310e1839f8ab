"""The cards of the four steps, and what JupyterLab shows for their files."""

import re
from base64 import b64encode
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.notebook.conftest import notebook  # noqa: F401
from tests.stories.results.conftest import party, repack
from zkp_nb.stories.in_notebook.file_viewer import OpenedFile, file_view
from zkp_nb.views.markup import to_html

OTHER_ID = "-".join(["aaaaaa"] * 5)


@pytest.fixture
def slips(job):
    return zkp.make_slips(job.handover.files[0], by="pay", only=[3100])


def view(path, **entries):
    data = b64encode(Path(path).read_bytes())
    with party("reader"):
        return to_html(file_view(OpenedFile(kind=Path(path).suffix[1:], data=data, **entries)))


def verdicts(path, **entries):
    return re.findall(r'data-status="(\w+)"', view(path, **entries))


def test_no_card_holds_a_private_value(notebook, job, slips):  # noqa: F811
    cards = [
        (zkp.public_key("payroll@example.org"), job.key),
        (zkp.Setup.read(job.agreement), "Union"),
        (job.agreement, job.agreement.id),
        (job.agreement.method, "Method total"),
        (job.handover, "CONFIDENTIAL"),
        (job.result, "4100"),
        (slips, "1 slip"),
        (zkp.check_slip(slips.files["3100"]), "not confirmed"),
    ]
    for shown, words in cards:
        bundle = notebook.shell.display_formatter.format(shown)[0]
        assert words in bundle["text/html"]
        assert not re.search(r"Lovelace|\b3,?100\b|PRIVATE", str(bundle))
        assert (job.agreement.id in str(bundle)) == (shown is job.agreement)


@pytest.mark.slow("methods")
def test_proving_leaves_a_tracked_notebook_working(notebook, job):  # noqa: F811
    notebook.run("import pandas as pd, zkp_nb as zkp\n%zkp_track on\nages = pd.DataFrame({'age': range(40)})")
    notebook.run("zkp.prove_result('payroll.handover')")
    notebook.run("adults = ages[ages.age > 17]")
    assert notebook.run("%zkp_track wait").counts == {"committed": 1, "proven": 1}
    notebook.run("%zkp_track off")


@pytest.mark.parametrize("path", ["total.method", "total.agreement", "payroll.handover", "total.result"])
def test_a_file_has_three_verdicts(job, path):
    job.agreement.method.save("total.method")
    assert verdicts(path) == ["unconfirmed"]
    assert not re.search(f"{job.agreement.id}|Lovelace", view(path))
    assert verdicts(path, method_id=job.agreement.id) == ["confirmed"]
    assert verdicts(path, method_id=OTHER_ID) == ["failed"]
    assert "Nothing was checked" in view(path, method_id="total.agreement")
    Path(path).write_bytes(Path(path).read_bytes()[:-40])
    assert verdicts(path, method_id=job.agreement.id) == ["failed"]


def test_only_a_valid_result_confirms_a_slip(job, slips):
    def with_result():
        return verdicts(slip, method_id=job.agreement.id, result=b64encode(job.result.path.read_bytes()))

    slip = slips.files["3100"]
    assert verdicts(slip) == ["unconfirmed"]
    assert with_result() == ["confirmed", "confirmed"]
    repack(job.result, {"files/total.csv": b"sex,pay\nF,1\nM,1\n"})
    assert with_result() == ["unconfirmed", "failed"]
