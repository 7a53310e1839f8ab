"""Tells whether the installed release can go on with the stored data. It only reads.

Before a rollback, deploy.sh runs this file in the earlier node image, with the settings of a node. So it knows no
format itself: it gives the data to that release's own parsers, and imports only what released images have.

    check_data.py NOW BEFORE

The arguments are `strict_register` in today's settings and in the earlier ones: `strict`, `lax` or `default`.
"""

import json
import os
import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from types import SimpleNamespace
from typing import Any, LiteralString

import psycopg
from psycopg.sql import SQL, Identifier

from zkp_nb.errors import ZkpError
from zkp_nb.ledger import rows
from zkp_nb.ledger.fsck import parse_leaf  # type: ignore[attr-defined]  # Its own module differs by release.
from zkp_nb.server import state
from zkp_nb.server.cluster import mark, setup_store
from zkp_nb.server.deploy.containers import nodes
from zkp_nb.server.deploy.containers.context import Container
from zkp_nb.server.jobs import store
from zkp_nb.server.settings import SecuritySection

Session = psycopg.Connection[tuple[Any, ...]]

EXIT_UNREADABLE = 3
EXIT_WOULD_PUBLISH = 4
"""Any other failure means that the data could not be checked."""

SCHEMAS = (rows.SCHEMA, state.SCHEMA, mark.SCHEMA, setup_store.SCHEMA, store.SCHEMA)


class UnreadableError(Exception):
    """Names the first thing that this release cannot read."""


class WouldPublishError(Exception):
    """Names the first result that needs a token today, and that this release would serve to anyone."""


def connect() -> Session:
    """A standby will do, since a failed update may have left the database without a primary."""
    variables = nodes.environment(Container(dict(os.environ)))
    servers = [server.rpartition(":") for server in json.loads(variables["ZKP_LEDGER_DATABASE__HOSTS"])]
    address = psycopg.conninfo.make_conninfo(
        host=",".join(host for host, _, _ in servers),
        port=",".join(port for _, _, port in servers),
        user=variables.get("ZKP_LEDGER_DATABASE__USER", "zkp_ledger"),
        dbname=variables.get("ZKP_LEDGER_DATABASE__NAME", "zkp_ledger"),
        password=variables["DB_PASSWORD"],
        sslmode="verify-ca",
        sslrootcert=variables["ZKP_LEDGER_DATABASE__TLS_AUTHORITY"],
        connect_timeout=10,
    )
    try:
        return psycopg.connect(address, target_session_attrs="primary")
    except psycopg.OperationalError:
        return psycopg.connect(address)


def rows_of(
    session: Session, table: str, query: LiteralString, batch: int = 256
) -> Iterator[tuple[Any, ...]]:
    """Runs a query in every namespace that has the table. Each row begins with its namespace."""
    schemas = session.execute("SELECT schemaname FROM pg_tables WHERE tablename = %s", [table]).fetchall()
    for (schema,) in schemas:
        namespace = f"the namespace {schema[3:]}" if schema.startswith("ns_") else "the home namespace"
        session.execute(SQL("SET LOCAL search_path = {}").format(Identifier(schema)))
        with session.cursor("rows") as cursor:
            cursor.itersize = batch
            cursor.execute(query)
            for row in cursor:
                yield namespace, *row


@contextmanager
def reading(what: str) -> Iterator[None]:
    try:
        yield
    except ZkpError as error:
        raise UnreadableError(f"{what}. {error.what} {error.why}".strip()) from None


def check_tables(session: Session) -> None:
    known = {schema.application_id: schema for schema in SCHEMAS}
    for namespace, kind, version in rows_of(session, "kinds", "SELECT id, version FROM kinds"):
        if kind in known and version > known[kind].version:
            raise UnreadableError(
                f"the {known[kind].label} of {namespace}, whose tables have version {version}."
                f" It knows version {known[kind].version}."
            )


def check_entries(session: Session) -> dict[tuple[str, str], Any]:
    """Returns the state of each agreement, by its namespace and reference."""
    agreements = defaultdict(list)
    query = "SELECT idx, leaf, record FROM leaves LEFT JOIN records USING (idx) ORDER BY idx"
    for namespace, index, leaf, record in rows_of(session, "leaves", query):
        with reading(f"entry {index} of {namespace}"):
            entry = parse_leaf(leaf, record)
        if entry.kind == "register":
            agreements[namespace, entry.agreement].append(entry)
    # A newer release may also allow known events in a new order.
    states = {}
    for (namespace, reference), entries in agreements.items():
        from zkp_nb.verification.register.rules import AgreementState  # Not every release has a register.

        with reading(f"the history of the agreement {reference} in {namespace}"):
            states[namespace, reference] = AgreementState(entries)
    return states


def check_files(session: Session) -> None:
    for namespace, digest, content in rows_of(
        session, "register_files", "SELECT digest, content FROM register_files", batch=4
    ):
        with reading(f"the file {digest[:12]} in the register of {namespace}"):
            parse_file(content)


def parse_file(content: bytes) -> None:
    from zkp_nb.formats.bundles import MAX_READ_BYTES, open_bundle
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.formats.receipt import SUFFIX, ReceiptFile

    if not content.startswith(b"PK"):
        Method.from_bytes(content, "that is stored")
        return
    with open_bundle(content, "result") as bundle:
        Method.in_bundle(bundle)
        for name in bundle.names:
            if name.endswith(SUFFIX):
                ReceiptFile.parse(bundle.read(name, MAX_READ_BYTES))


def why_withheld(agreement: Any, result: Any, *, is_strict: bool) -> str:
    """Returns why today's release keeps a result from the public, apart from a flag; "" if it does not."""
    handovers = set(result.event.handovers)
    for entry in agreement.entries:
        if getattr(entry.event, "withdraws", None) in handovers:
            return "its data was withdrawn"
        statement = getattr(entry.event, "statement", None)
        if is_strict and getattr(statement, "unaccepted", None) and statement.id in handovers:  # type: ignore[union-attr]
            return "its custodian has not accepted its privacy findings"
    return ""


def would_serve(agreement: Any, result: Any, *, is_unpublished: bool, strictness: str) -> bool:
    """Whether this release's own rule gives a result to a reader without a token."""
    from zkp_nb.server.register.service import Register

    if not hasattr(Register, "restriction"):
        return True
    security = SecuritySection()
    if strictness != "default":
        security = security.model_copy(update={"strict_register": strictness == "strict"})
    node = SimpleNamespace(settings=SimpleNamespace(security=security))
    register: Any = SimpleNamespace(_node=node, is_unpublished=lambda _: is_unpublished)
    return not Register.restriction(register, agreement, result, is_for_page=False)


def check_withheld(session: Session, agreements: dict[tuple[str, str], Any], now: str, before: str) -> None:
    flags = set(rows_of(session, "register_flags", "SELECT name FROM register_flags"))
    for (namespace, reference), agreement in agreements.items():
        if (namespace, "public") not in flags:
            continue
        for result in (entry for entry in agreement.entries if hasattr(entry.event, "handovers")):
            is_unpublished = (namespace, f"unpublished {reference} {result.position}") in flags
            cause = why_withheld(agreement, result, is_strict=now != "lax")
            cause = "its custodian unpublished it" if is_unpublished else cause
            if cause and would_serve(agreement, result, is_unpublished=is_unpublished, strictness=before):
                raise WouldPublishError(
                    f"register/{reference}/{result.position}.result of {namespace}, although {cause}."
                )


def check(session: Session, now: str = "default", before: str = "default") -> int:
    """Prints the outcome, and returns the exit code."""
    session.read_only = True
    try:
        check_tables(session)
        agreements = check_entries(session)
        check_files(session)
        check_withheld(session, agreements, now, before)
    except WouldPublishError as error:
        print(f"After the rollback, anyone could download {error}", file=sys.stderr)
        return EXIT_WOULD_PUBLISH
    except UnreadableError as error:
        print(f"The earlier release cannot read {error}", file=sys.stderr)
        return EXIT_UNREADABLE
    print("The earlier release can read the stored data.")
    return 0


if __name__ == "__main__":
    try:
        with connect() as connection:
            sys.exit(check(connection, *sys.argv[1:]))
    except (psycopg.Error, ZkpError) as failure:
        sys.exit(f"The database cannot be read: {failure}")
