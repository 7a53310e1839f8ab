"""Only a handover statement for the right organisation, period and method satisfies a custodian."""

import pytest

import zkp_nb as zkp
from tests.stories.custody.route import Route, staff
from zkp_nb.cli import run
from zkp_nb.errors import MethodError, SetupError, ZkpError
from zkp_nb.formats.receipt import ReceiptFile

ANY_SETUP = {"allow": {"untrusted_setup": True}}
BOTH = "d = pd.concat([pd.read_csv('a.csv'), pd.read_csv('b.csv')])"


def write(frame):
    frame.to_csv("a.csv", index=False)
    frame.assign(pay=frame.pay + 1).to_csv("b.csv", index=False)


@pytest.fixture
def route(tmp_path, monkeypatch):
    return Route(tmp_path, monkeypatch)


@pytest.fixture(scope="module")
def proven(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        route = Route(tmp_path_factory.mktemp("statements"), patch)
        route.make(BOTH, write)
        for file in ("a.csv", "b.csv"):
            route.sign(file, route.method, organisation="Acme", period="2026", any_method=True)
            route.adopt(file)
        yield route, ReceiptFile.parse(route.prove())


def with_statements(receipt, *statements):
    return receipt.model_copy(update={"handovers": statements}).to_bytes()


@pytest.mark.slow("methods")
def test_the_audit_shows_the_statements(proven):
    route, receipt = proven
    audit = zkp.audit(
        receipt, ANY_SETUP, method=route.method.with_handover_terms("Acme", "2026", named=False)
    )
    assert {(it.name, it.period) for it in audit.handovers.values()} == {("a", "2026"), ("b", "2026")}
    assert "for `Acme` and the period `2026`" in str(audit)
    assert not route.failures(receipt)


@pytest.mark.quick
@pytest.mark.parametrize(
    ("organisation", "period", "named", "reason"),
    [
        ("Other", "", False, "organisation `Other`"),
        ("", "2027", False, "period `2027`"),
        ("", "", True, "method"),
    ],
)
def test_the_terms_of_a_method_are_required(proven, organisation, period, named, reason):
    route, receipt = proven
    audit = zkp.audit(
        receipt, ANY_SETUP, method=route.method.with_handover_terms(organisation, period, named=named)
    )
    assert f"not handed over for the {reason}" in audit.failures[0].detail
    assert not audit.handovers


@pytest.mark.quick
def test_every_field_is_signed(proven):
    _, receipt = proven
    first, second = receipt.handovers
    for change in (
        {"dataset": second.dataset, "name": second.name}, {"name": "c"}, {"organisation": ""}, {"period": "2027"},
        {"date": "2020-01-01T00:00:00Z"}, {"method": "-".join(["abcdef"] * 5)},
    ):  # fmt: skip
        assert "handover" in zkp.verify(with_statements(receipt, first.model_copy(update=change))).failure


def test_a_signature_alone_needs_the_id_of_the_table(proven):
    route, receipt = proven
    kept, dropped = receipt.handovers
    assert "not handed over by its custodian" in route.failures(with_statements(receipt, kept))
    policy = ANY_SETUP | {"tables": {dropped.name: {"id": dropped.dataset}}}
    audit = zkp.audit(with_statements(receipt, kept), policy, method=route.method)
    assert "handover" not in {finding.rule for finding in audit.failures}
    assert f"open risk  `{dropped.name}`" in str(audit)


@pytest.mark.quick
def test_another_period_or_method_fails_the_audit_and_the_slip(proven):
    route, receipt = proven
    (kept,) = (it for it in receipt.handovers if it.name == "b")
    other = route.sign("a.csv", route.method.with_handover_terms("Acme", "2026", named=True)).statement
    assert f"not handed over for the method {route.method.id}" in route.failures(
        with_statements(receipt, kept, other)
    )
    earlier = route.sign("a.csv", route.method, organisation="Acme", period="2025").statement
    assert "same organisation and period" in route.failures(with_statements(receipt, kept, earlier))
    slip = zkp.make_slips(route.folder / "custodian/a.csv", by="id", only=[1], out=route.folder).files["1"]
    assert zkp.check_slip(slip).handover == earlier
    with pytest.raises(ZkpError, match="different organisations or periods"):
        zkp.check_slip(slip, receipts=receipt)
    with pytest.raises(ZkpError, match="handover is wrong"):
        zkp.check_slip(slip.read_bytes().replace(b'"2025"', b'"2026"'))


@pytest.mark.quick
def test_the_handover_and_the_run_refuse_early(route):
    method = route.make(BOTH, write)
    with pytest.raises(MethodError, match="nothing is signed"):
        route.sign("a.csv", method.with_handover_terms("", "2026", named=False), period="2025")
    for file, period, reason in (
        ("a.csv", "2025", "`b` was not handed over"),
        ("b.csv", "2026", "same organisation"),
    ):
        route.sign(file, method, period=period)
        route.adopt(file)
        with pytest.raises(MethodError, match=reason):
            route.prove()


@pytest.mark.slow("methods")
def test_the_setup_must_hold_the_join_with_an_earlier_source(route, monkeypatch):
    method = route.make("d = pd.read_csv('a.csv').merge(pd.read_csv('b.csv')[['sex']], on='sex')", write)
    monkeypatch.setenv("ZKP_NB_CACHE", str(route.folder / "cache"))
    powers = str(route.folder / "setup.powers")
    for words in (["begin", powers, "--name", "Union", "--rows", "100"], ["use", powers]):
        assert run(["ceremony", *words]) == 0
    monkeypatch.chdir(route.folder / "custodian")
    write(staff(260))
    assert "also depend on `b`" in route.sign("a.csv", method).notes[0]
    with pytest.raises(SetupError, match="nothing is signed"):
        route.sign("b.csv", method)
    assert not (route.folder / "custodian/b.signed.zkp").exists()
