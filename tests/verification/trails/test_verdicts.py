"""What a reader is told about a frame's trail."""

import json
from pathlib import Path

import pandas as pd
import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, STEPS, check, first_line, kernel, words_of
from zkp_nb.cli.parties import check as check_command
from zkp_nb.errors import MethodError, ReceiptError


def run_check(*words):
    with party("reader"):
        return CliRunner().invoke(check_command, words, standalone_mode=False, catch_exceptions=False)


@pytest.mark.quick
def test_a_reader_who_knows_the_signer_confirms_the_trail(signed):
    audit = check("older.html", signed.editor)
    assert (audit.status, audit.verdict) == ("confirmed", "confirmed")
    rows = len(pd.read_csv("older.csv"))
    assert first_line(audit) == (
        f"Confirmed. `older` ({rows} rows) came from `staff` (48 rows) by 2 steps, all exact. "
        "`editor@example.org` signed `staff`."
    )
    assert "Compared with the <b>payroll</b> export" in audit.summary
    assert signed.author in audit.summary


def test_without_a_signer_it_is_a_draft_and_no_method_is_asked_for(signed):
    done = run_check("older.html")
    assert done.return_value == 1
    assert "Draft. `older`" in done.output
    assert "--signer" in done.output
    assert "method" not in done.output
    assert json.loads(run_check("older.html", "--json").stdout)["verdict"] == "draft"


def test_another_signer_or_a_method_fails_it(signed):
    assert "No signer whom you gave vouches for `staff`" in first_line(check("older.html", signed.author))
    audit = check("older.html", signed.editor, method="aaaaaa-aaaaaa-aaaaaa-aaaaaa-aaaaaa")
    assert audit.status == "failed"
    assert "follows no agreed method" in first_line(audit)


def test_an_audit_keeps_its_rules(signed):
    with party("reader"):
        audit = zkp.audit("older.html")
    assert [missing.subject for missing in audit.unconfirmed] == ["the trail", "the setup"]


def test_the_report_begins_with_the_graph_and_the_steps_and_claims_no_verdict(signed):
    text = words_of("older.html")
    assert text.index("Lineage") < text.index("Filtered rows") < text.index("Receipts")
    assert "Not yet checked. The author says" in text
    assert "Confirmed" not in text
    assert "<b>payroll" not in Path("older.html").read_text()
    assert "staff.csv" not in text


def test_a_file_is_checked_with_its_opening(signed):
    options = ["older.html", "--signer", signed.editor, "--opening", "older.opening", "--table"]
    frame = pd.read_csv("older.csv")
    frame.to_parquet("older.parquet")
    for name in ("older.csv", "older.parquet"):
        done = run_check(*options, name)
        assert done.return_value == 0, done.output
        assert f"`{name}` is that frame." in done.output
    frame.assign(pay=frame.pay + 1).to_csv("other.csv", index=False)
    done = run_check(*options, "other.csv")
    assert done.return_value == 1
    assert "At least one value differs" in done.output
    with pytest.raises(MethodError, match="--opening"):
        check("older.html", table="older.csv")


def test_the_first_line_names_the_authors_numbers_and_a_reader_can_refuse_them(signed):
    step = "monthly = older.assign(month=older.pay.where(older.age > 40, 3_000), pay=older.pay / 1000)"
    facts = 'monthly.zkp.prove(zkp.sum("month"), zkp.sum("age"))'
    with kernel("%zkp_track on", READ, *STEPS, step, facts, 'monthly.zkp.save_trail("monthly")'):
        pass
    audit = check("monthly.html", signed.editor)
    assert (audit.verdict, audit.reservations[0].name) == ("unconfirmed", "column=month")
    assert "3 of 4 columns are confirmed. `month` is the author's word." in first_line(audit)
    assert "calculate, rename or repeat the values of `pay`." in audit.summary
    lines = [*audit.lines()]
    assert any(line.startswith("◐ With the author's numbers: The sum of month") for line in lines)
    assert any(line.startswith("○ Proven after the steps: The sum of age") for line in lines)
    required = ["--signer", signed.editor, "--allow", "authors-numbers", "--require", "all-signed"]
    assert run_check("monthly.html", *required).return_value == 1
    assert run_check("older.html", *required).return_value == 0
    assert run_check("older.html", *required, "--require", "public-setup").return_value == 1


@pytest.mark.slow("workflows")
def test_an_unproven_column_matters_only_while_the_frame_depends_on_it(signed):
    steps = [
        "import hashlib\nnoted = staff.assign(note=[hashlib.md5(bytes([age])).hexdigest() for age in staff.age])",
        "plain = noted[['age', 'pay']].dropna()",
        'noted.zkp.save_trail("noted"), plain.zkp.save_trail("plain")',
    ]
    with kernel("%zkp_track on", READ, *steps):
        pass
    assert check("plain.html", signed.editor).verdict == "confirmed"
    audit = check("noted.html", signed.editor)
    assert audit.verdict == "unconfirmed"
    assert "No proof covers where `note` came from." in audit.summary


@pytest.mark.slow("workflows")
def test_without_tracking_the_step_is_proven_when_the_trail_is_saved(signed):
    with kernel(READ, "%zkp_commit staff", "young = staff[staff.age < 30]") as notebook:
        saved = notebook.run('young.zkp.save_trail("young")')
    assert f"--signer {signed.editor}" in repr(saved).replace("'", "")
    assert "by 1 exact step" in first_line(check(saved, signed.editor))


def test_a_domain_confirms_it_until_the_signer_withdraws_by_naming_the_trail(signed, site):
    with party("editor"):
        zkp.write_signer_list(site.root)
    assert f"`{site.domain}` signed `staff`" in first_line(check("older.html", site.domain))
    assert check("older.html", site.domain, signed.editor, online=False).verdict == "unconfirmed"
    with party("editor"):
        zkp.write_signer_list(site.root, withdraw="older.html", reason="June is missing")
    audit = check("older.html", site.domain, signed.editor)
    assert audit.status == "failed"
    assert "withdrew its signature" in first_line(audit)


def test_a_readers_report_has_their_verdict_and_is_still_the_trail(signed):
    assert run_check("older.html", "--signer", signed.editor, "--report", "checked").return_value == 0
    assert "Confirmed by the report" in words_of("checked.html")
    assert check("checked.html", signed.editor).verdict == "confirmed"
    assert check("checked.html").verdict == "draft"


def test_a_damaged_manifest_is_refused(signed):
    html = Path("older.html").read_text()
    Path("damaged.html").write_text(html.replace('data-trail="', 'data-trail="AAAA'))
    with pytest.raises(ReceiptError, match=r"The trail in damaged\.html is damaged"):
        check("damaged.html", signed.editor)
