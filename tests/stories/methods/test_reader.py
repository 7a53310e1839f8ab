"""What a reader sees of published values, their data and their method."""

import re
from contextlib import contextmanager
from html import unescape
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.methods.conftest import staff_table
from tests.stories.methods.running import LENIENT
from tests.strangers import stranger
from zkp_nb.formats.embedded import with_checksum
from zkp_nb.ledger.keys import create_key
from zkp_nb.notebook import session
from zkp_nb.verification.auditing.conclusions import risks
from zkp_nb.verification.published import PublishedTable
from zkp_nb.views.cards import receipt_bundle
from zkp_nb.views.markup import to_html
from zkp_nb.views.published import all_values, first_values
from zkp_nb.views.receiptview import receipt_view

AGREED = "out = staff[staff.pay > 100].groupby('sex').pay.agg(['max'])"


def text_of(html):
    return " ".join(unescape(re.sub("<style>.*?</style>|<[^>]*>", " ", html)).split())


def first_page(report):
    return text_of(report.path.read_text("utf-8").partition("<nav")[0])


def open_risks(report):
    return {risk.topic for risk in risks(report.audit) if risk.is_open}


def assert_in_order(text, *parts):
    assert re.search(".*".join(map(re.escape, parts)), text), text


@contextmanager
def party(name):
    session.close()
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("ZKP_NB_SIGNING_KEY", f"{name}.key")
        patch.setenv("ZKP_NB_PROJECT", name)
        yield create_key(name)
        session.close()


@pytest.mark.slow("methods")
def test_values_come_first_then_the_signer_and_the_method(analyst):
    staff = staff_table(90)
    staff.to_csv("staff.csv", index=False)
    values = "sex max F {} M {}".format(*staff.groupby("sex").pay.max())
    with party("payroll") as key:
        zkp.handover("staff.csv")
    method = analyst.method(AGREED, [("staff", key)])
    with party("employer") as own_key:
        zkp.adopt("staff.csv")
        receipt = analyst.publish(AGREED, method, staff)

    report = zkp.report("sent", policy=LENIENT, method=method)
    assert_in_order(
        first_page(report), values, "Confirmed by the report", "its custodian payroll", key, method.id
    )
    assert not {"Data", "Method"} & open_risks(report)
    assert_in_order(
        report.path.read_text("utf-8"),
        "<code>pay</code> is more than 100",
        "Exact steps",
        "pay &gt; 100. [job.py:3]",
    )
    assert values in text_of(report._repr_html_())

    # A key that is trusted for something else is no custodian of this table.
    unbound = zkp.report("sent", policy=LENIENT | {"trust": {"signers": [key, own_key]}})
    assert {"Data", "Method"} <= open_risks(unbound)
    page = to_html(receipt_view(receipt.to_bytes(), "here")["summary"]["body"])
    for text in (first_page(unbound), text_of(page), text_of(receipt_bundle(receipt)["text/html"])):
        assert_in_order(text, values, "Signed as payroll", "not confirmed", key)
        assert own_key not in text


def test_the_author_is_no_custodian(analyst):
    with party("employer") as key:
        receipt = analyst.publish(AGREED)
    report = zkp.report("sent", policy=LENIENT | {"tables": {"staff": {"signed_by": [key]}}})
    assert "Data" in open_risks(report)
    for text in (first_page(report), text_of(receipt_bundle(receipt)["text/html"])):
        assert "the author's own key" in text


@pytest.mark.slow("methods")
def test_a_failure_comes_before_the_values(analyst):
    analyst.method(AGREED).save("agreed.method")
    analyst.notebook.set(receipt=analyst.publish(AGREED.replace("100", "3000")))
    report = analyst.notebook.run("%zkp_report receipt --method agreed.method")
    assert_in_order(
        first_page(report),
        "FAILED",
        "Agreed Keep the rows where pay > 100. Actual Keep the rows where pay > 3000.",
        "not to be relied on out ✗ audit failed sex max",
    )
    assert "Method" in open_risks(report)


@pytest.mark.slow("methods")
@pytest.mark.parametrize("about", ["out", ""])
def test_a_report_of_the_session_has_its_published_values(analyst, about):
    analyst.publish(AGREED)
    assert "sex max F" in first_page(analyst.notebook.run(f"zkp.report({about})"))


@pytest.mark.slow("methods")
def test_a_report_checks_the_files_beside_the_receipts(analyst):
    analyst.publish(AGREED)
    Path("sent/stray.csv").write_text("a\n1\n")
    report = zkp.report("sent", policy=LENIENT)
    assert "stray.csv" in first_page(report)
    assert "? not checked" in report.path.read_text("utf-8")
    Path("sent/out.csv").write_text("sex,max\nF,1\nM,1\n")
    assert [finding.rule for finding in zkp.report("sent", policy=LENIENT).audit.failures] == ["file"]


@pytest.mark.slow("methods")
def test_only_a_missing_confirmation_is_valid(analyst):
    def verdict(receipt, policy, method):
        audit = zkp.audit(receipt, policy, method=method)
        assert ("FAILED" in str(audit)) == (audit.to_json()["status"] == "failed")
        return audit.status, audit.ok, [missing.subject for missing in audit.unconfirmed]

    method = analyst.method(AGREED)
    honest, other = analyst.publish(AGREED), analyst.publish(AGREED.replace("100", "3000"))
    assert verdict(honest, LENIENT, method) == ("confirmed", True, [])
    with stranger():
        assert verdict(honest, None, method) == ("unconfirmed", False, ["the setup", "the data"])
    assert verdict(other, LENIENT, None) == ("unconfirmed", True, ["the method"])
    assert verdict(other, None, method)[0] == "failed"
    assert "nothing beyond the method" not in str(zkp.audit(other, method=method))
    with party("payroll") as key:
        for policy in ({"tables": {"staff": {"signed_by": [key]}}}, {"trust": {"setups": ["public"]}}):
            assert verdict(honest, policy, method)[0] == "failed"
    assert "is a method, not a receipt" in zkp.verify(method.to_bytes()).failure


def test_an_edited_report_fails(analyst):
    def failures(html):
        Path("edited.html").write_bytes(html)
        return " ".join(finding.detail for finding in zkp.audit("edited.html", LENIENT).failures)

    receipt = analyst.publish(AGREED, staff=staff_table(90, ["<F> & 'f'", "null"]))
    html = zkp.report(Path("sent").resolve()).path.read_bytes()
    assert str(Path.cwd()).encode() not in html
    body, cell = html.rpartition(b"<!--")[0], f">{receipt.verify().published.values[0][1]}<".encode()
    for intact in (html, html.replace(b"\n", b"\r\n"), body):
        assert not failures(intact)
    assert "checksum" in failures(html.replace(b"90 rows", b"900 rows"))
    assert "checksum" in failures(html + b"<p>1.6</p>")
    for old, new in (
        (cell, b">1<"),
        (cell, b" hidden" + cell),
        (b">max<", b">min<"),
        (b'"zkp-values"', b'""'),
    ):
        for edited in (body.replace(old, new), with_checksum(body.replace(old, new))):
            assert "values of `out`" in failures(edited)


def test_cells_stay_text():
    rows = (("<script>`a`\n\u202e",), (None,), ("null",))
    html = to_html(first_values(PublishedTable("", '"><b>', ("<b>",), rows, 0, (False,))))
    assert not re.search("<script|<b>|<code|\n|\u202e", html)
    assert "&lt;script&gt;`a`" in html
    assert html.count("<i>null</i>") == 1


@pytest.mark.parametrize("width", [1, 8, 9, 20])
def test_a_large_table_is_cut_only_at_first(width):
    rows = tuple(tuple(f"{row}:{column}" for column in range(width)) for row in range(30))
    published = PublishedTable("", "large", tuple("c" * width), rows, 1, (False,) * width)
    first = text_of(to_html(first_values(published)))
    assert first.count(":") == 12 * min(width, 8)
    assert "12 of 30 rows" in first
    assert {cell for row in rows for cell in row} <= {*text_of(to_html(all_values(published))).split()}
