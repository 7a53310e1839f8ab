"""What a ledger accepts, and what its log shows about its operator."""

from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest

from tests.server.conftest import bearer, token
from tests.stories.register.conftest import running_node
from tests.stories.register.events import (
    CUSTODIAN,
    IMPOSTOR,
    file_agreement,
    handover,
    new_agreement,
    post_agreement,
    post_events,
)
from tests.stories.register.rules_helpers import whole_log
from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.history import History
from zkp_nb.formats.methods.ids import with_check_digits
from zkp_nb.formats.methods.ledger import server_of
from zkp_nb.formats.register import HandoverEvent, ResultEvent, WithdrawalEvent
from zkp_nb.server.problems import Problem
from zkp_nb.verification.register import rules
from zkp_nb.verification.register.whole_log import WholeLog


@pytest.fixture
def method(server):
    return file_agreement(server.client, sources=("staff", "temps"))


@pytest.fixture
def refusal(server, method):
    """Files events, and returns why they were refused."""
    return lambda *events: post_events(server.client, method, *events).json().get("detail")


def test_an_agreement_names_this_ledger_and_its_terms_and_is_approved(server, method):
    client = server.client
    assert len(History.parse(post_agreement(client, method).content).entries) == 1
    assert "does not name this ledger" in post_agreement(client, new_agreement(str(IMPOSTOR.key))).text
    assert "not signed by its approver" in post_agreement(client, method, IMPOSTOR).text
    unfiled = new_agreement(method.ledger.key, period="")
    assert "a period" in post_agreement(client, unfiled).text
    assert "does not hold this agreement" in post_events(client, unfiled, handover(unfiled)).text


def test_a_handover_is_the_custodians_and_for_these_terms(method, refusal):
    assert "does not list this key" in refusal(handover(method, signer=IMPOSTOR))
    assert "does not list this key" in refusal(handover(method, source="other"))
    assert "another agreement" in refusal(handover(method, period="2025"))
    assert "another agreement" in refusal(handover(method.with_new_nonce()))
    honest = handover(method)
    edited = honest.statement.model_copy(update={"dataset": "0" * 64})
    assert "signature" in refusal(honest.model_copy(update={"statement": edited}))


def test_each_event_names_the_one_before_it(method, refusal):
    first = handover(method)
    second = handover(method, 11, after=first)
    withdrawal = WithdrawalEvent.sign(CUSTODIAN, second.statement, "Wrong year")
    assert "does not name the current" in refusal(second)
    assert refusal(first) is refusal(first) is None
    assert "already handed over" in refusal(handover(method, 11, source="staff, version 2"))
    assert refusal(second) is None
    assert "does not list" in refusal(WithdrawalEvent.sign(IMPOSTOR, second.statement, "Wrong year"))
    assert "signature" in refusal(withdrawal.model_copy(update={"reason": "Fraud"}))
    assert refusal(withdrawal) is refusal(withdrawal) is None
    assert "already handed over" in refusal(handover(method, 12))
    # The first table returns, and that revives no earlier signature.
    assert refusal(handover(method, after=withdrawal)) is None
    assert all(map(refusal, (first, second, withdrawal)))


def test_a_filing_is_all_or_nothing(server, method, refusal):
    assert refusal(handover(method), handover(method, source="temps", signer=IMPOSTOR))
    assert server.register.state(method.reference).handovers == {}


def test_the_last_permitted_handover_can_be_withdrawn(method, refusal, monkeypatch):
    monkeypatch.setattr(rules, "MAX_HANDOVERS", 1)
    first = handover(method)
    assert "at most 1 times" in refusal(first, handover(method, 11, after=first))
    assert refusal(first, WithdrawalEvent.sign(CUSTODIAN, first.statement, "Wrong")) is None


def test_one_of_many_simultaneous_handovers_is_accepted(method, refusal):
    with ThreadPoolExecutor(6) as threads:
        answers = [*threads.map(refusal, [handover(method, rows) for rows in range(1, 7)])]
    assert answers.count(None) == 1


def test_one_result_rests_on_the_handovers_of_all_sources(server, method, refusal):
    def file(values, *events):
        handovers = rules.statement_ids(event.statement for event in events)
        result = ResultEvent(handovers=handovers, values=values * 64, file="0" * 64)
        server.register.file(method.reference, [result], "test")

    staff = handover(method)
    temps = handover(method, source="temps")
    refusal(staff)
    with pytest.raises(Problem, match="not the current one"):
        file("a", staff)
    refusal(temps)
    file("a", staff, temps)
    file("a", staff, temps)
    with pytest.raises(Problem, match="another result"):
        file("b", staff, temps)
    refusal(handover(method, 11, after=temps, source="temps"))
    assert server.register.state(method.reference).result is None
    with pytest.raises(Problem, match="not the current one"):
        file("a", staff, temps)


def test_the_rules_cannot_be_bypassed(server, method):
    (included,) = server.register.history(method.reference).included
    index = included.inclusion.index
    entry = server.client.get(f"/api/v1/entries/{index}").json()["entry"]
    assert server.client.post("/api/v1/entries", json={"entry": entry}).status_code == 422
    assert server.client.get(f"/api/v1/receipts/{index}").status_code == 404
    assert post_events(server.anyone, method, handover(method)).status_code == 401
    submitter = bearer(token(roles={"default": ["reader", "submitter"]}))
    assert server.anyone.put("/api/v1/register", json={"public": False}, headers=submitter).status_code == 403
    assert server.node.ledger.check().size == index + 1


def test_an_omitted_entry_is_detected(server, method, refusal):
    def forged(history, **changes):
        return history.model_copy(update=changes).signed_by(server.node.store.signer())

    first = handover(method)
    refusal(first)
    earlier = server.register.history(method.reference)
    log_before = whole_log(server)
    refusal(handover(method, 11, after=first))
    honest = server.register.history(method.reference)
    log = whole_log(server)
    log.check_history(earlier)
    log.check_history(honest)
    for history in (
        forged(honest, included=honest.included[:-1]),
        forged(earlier, time="2999-01-01T00:00:00Z"),
    ):
        assert rules.verified_state(history, method).latest == {"staff": first}
        with pytest.raises(LedgerInconsistent, match=r"omits entry.*A typo"):
            log.check_history(history)
    with pytest.raises(LedgerError, match="left out"):
        rules.verified_state(forged(honest, included=honest.included[::2]), method)
    with pytest.raises(LedgerError, match="another agreement"):
        rules.verified_state(honest, method.with_new_nonce())
    with pytest.raises(LedgerInconsistent, match="no longer shows"):
        log_before.check_history(honest)
    with pytest.raises(LedgerInconsistent, match="not those of its checkpoint"):
        WholeLog(
            server.node.store.key, honest.checkpoint.encode(), [entry.leaf() for entry in earlier.entries]
        )


def test_a_postdated_entry_excuses_no_omission(tmp_path, monkeypatch):
    def set_ledgers_year(year):
        monkeypatch.setattr("zkp_nb.server.register.service.utc_now", lambda: f"{year}-01-01T00:00:00Z")

    with running_node(tmp_path) as server:
        set_ledgers_year(2001)
        method = file_agreement(server.client)
        set_ledgers_year(2003)
        stale = server.register.history(method.reference)
        set_ledgers_year(2004)
        post_events(server.client, method, handover(method))
        set_ledgers_year(2002)
        file_agreement(server.client)
        with pytest.raises(LedgerInconsistent, match="omits entry 1"):
            whole_log(server).check_history(stale)
        set_ledgers_year(2999)
        file_agreement(server.client)
        with pytest.raises(LedgerInconsistent, match="in the future"):
            whole_log(server)


def test_a_custodian_cannot_swell_the_history(method, refusal):
    record = SimpleNamespace(id="0" * 60_000, name="staff")
    statement = HandoverStatement.sign(CUSTODIAN, record, method.organisation, method.period, method.id)
    assert "64 lower-case" in refusal(HandoverEvent(statement=statement))


def test_an_operator_cannot_add_a_custodian(server):
    method = new_agreement(server.node.ledger.key)
    event = rules.agreement_event(method, method.approvals[0], "0" * 64)
    changed = event.model_copy(update={"custodians": {"staff": (str(IMPOSTOR.key),)}})
    server.register.file(method.reference, [changed], "operator")
    with pytest.raises(LedgerError, match="other terms or custodians"):
        rules.verified_state(server.register.history(method.reference), method)


def test_check_digits_detect_every_wrong_character_and_every_swap():
    alphabet = "abcdefghijklmnopqrstuvwxyz234567"
    right = with_check_digits(alphabet[:30]).replace("-", "")
    typos = {right[:at] + letter + right[at + 1 :] for at in range(32) for letter in alphabet}
    typos |= {right[:at] + right[at + 1] + right[at] + right[at + 2 :] for at in range(31)}
    assert {text for text in typos if with_check_digits(text[:30])[-2:] == text[30:]} == {right}


def test_addresses_of_one_server_are_equal():
    assert server_of("HTTPS://Example.org:443/namespaces/pay/") == "https://example.org"
    for address in "", "https://example.org/Ledger", "https://example.org:8443", "http://[::1]:80":
        assert server_of(address) == address
