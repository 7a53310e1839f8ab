"""Signed events for a made-up agreement. They need no setup and no proof."""

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from tests.server.conftest import make_record
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.ledger import MethodLedger
from zkp_nb.formats.methods.setup import MethodSetup
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.note import Signer
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.formats.plan.operators import Named, Project, Scan
from zkp_nb.formats.register import HandoverEvent

UNION = Signer("union", Ed25519PrivateKey.generate())
CUSTODIAN = Signer("payroll", Ed25519PrivateKey.generate())
IMPOSTOR = Signer("payroll", Ed25519PrivateKey.generate())


def new_agreement(key, organisation="Acme", period="2026", sources=("staff",), title="Pay"):
    source = MethodSource(columns={"pay": "number"}, signed_by=(str(CUSTODIAN.key),))
    pay = Named(name="pay", expr=Column(name="pay"))
    method = Method(
        name=title,
        organisation=organisation,
        period=period,
        named_in_handovers=True,
        setup=MethodSetup(is_public=True, contributors=(), last_contribution=""),
        sources=dict.fromkeys(sources, source),
        outputs={
            f"all {name}": Template(plan=Project(input=Scan(table=name), columns=(pay,))) for name in sources
        },
    )
    ledger = MethodLedger(address="https://ledger.example.org", key=key)
    return method.with_ledger(ledger).with_new_nonce().with_approval(UNION)


def handover(method, rows=10, *, after=None, source="staff", signer=CUSTODIAN, reason="A typo", period=None):
    terms = method.organisation, period or method.period, method.id
    correction = (after.id, reason) if after else ()
    record = make_record(source, n_rows=rows)
    return HandoverEvent(statement=HandoverStatement.sign(signer, record, *terms, *correction))


def post_agreement(client, method, approver=UNION):
    return client.post(
        "/api/v1/register/agreements",
        params={"approver": str(approver.key)},
        content=method.to_bytes(),
        headers={"Content-Type": "application/octet-stream"},
    )


def post_events(client, method, *events):
    body = {"agreement": method.reference, "events": [event.model_dump() for event in events]}
    return client.post("/api/v1/register/handovers", json=body)


def file_agreement(client, *terms, **options):
    method = new_agreement(client.get("/api/v1/register").json()["key"], *terms, **options)
    post_agreement(client, method).raise_for_status()
    return method
