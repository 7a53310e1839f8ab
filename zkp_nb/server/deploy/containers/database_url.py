"""Reads the secret `database-url` of a Kubernetes deployment."""

from __future__ import annotations

import re
from urllib.parse import parse_qs, unquote, urlsplit

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.settings import DatabaseSection


def database_password(url: str) -> str:
    """Returns the password in the secret `database-url`.

    Raises:
        ZkpError: the URL says anything else that the deployment would not follow.
    """
    if (problem := _url_problem(url.strip())) is not None:
        raise ZkpError(
            f"The secret database-url {problem}.",
            why="The nodes use the deployment's own PostgreSQL servers; an external database is not supported.",
            todo="Write it as postgresql://zkp_ledger:PASSWORD@postgres/zkp_ledger, with PASSWORD percent-encoded.",
        )
    return unquote(urlsplit(url.strip()).password or "")


def _url_problem(text: str) -> str | None:
    """Quotes no part of the URL: in a malformed one, any part may hold a piece of the password."""
    own, service = DatabaseSection(), layout.POSTGRES
    try:
        url = urlsplit(text)
        port = url.port
    except ValueError:
        return "is not a valid URL"
    names = "|".join(map(re.escape, (service.name, service.members[0], *service.addresses("kubernetes"))))
    hosts = rf"({names})(\.{layout.NAMESPACE}(\.svc(\.[a-z0-9.-]+)?)?)?"
    parameters = parse_qs(url.query, keep_blank_values=True)
    checks = {
        "does not begin with postgresql://": url.scheme in ("postgresql", "postgres"),
        f"names a host other than {service.name}": re.fullmatch(hosts, url.hostname or ""),
        f"names a port other than {service.port}": port in (None, service.port),
        f"names a user other than {own.user}": unquote(url.username or "") == own.user,
        f"names a database other than {own.name}": unquote(url.path[1:]) in ("", own.name),
        "has no password": url.password,
        "has parameters other than sslmode=require or sslmode=verify-ca": not url.fragment
        and parameters in ({}, {"sslmode": ["require"]}, {"sslmode": ["verify-ca"]}),
    }
    return next((problem for problem, holds in checks.items() if not holds), None)
