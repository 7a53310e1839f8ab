"""Reads the secret `database-url` of a Kubernetes deployment."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import Final
from urllib.parse import parse_qs, unquote, urlsplit

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.settings import DatabaseSection

_DEFAULT: Final = DatabaseSection()
_NAME: Final = re.compile(r"[A-Za-z_][A-Za-z0-9_-]{0,62}")
_RESERVED: Final = re.compile(r"postgres|replicator|public|none|template[01]|pg_.*")


@dataclass(frozen=True)
class Login:
    """The nodes' role and database, which PostgreSQL creates at its first start."""

    password: str = field(repr=False)
    user: str = _DEFAULT.user
    database: str = _DEFAULT.name


def parse_database_url(url: str) -> Login:
    """Reads the secret `database-url`.

    Raises:
        ZkpError: the URL says anything else that the deployment would not follow.
    """
    if (problem := _url_problem(url.strip())) is not None:
        raise ZkpError(
            f"The secret database-url {problem}.",
            why="The nodes use the deployment's own PostgreSQL servers; an external database is not supported.",
            todo="Write it as postgresql://USER:PASSWORD@postgres/DATABASE, with PASSWORD percent-encoded.",
        )
    parts = urlsplit(url.strip())
    return Login(unquote(parts.password or ""), parts.username or "", parts.path[1:] or _DEFAULT.name)


def _url_problem(text: str) -> str | None:
    """Quotes no part of the URL: in a malformed one, any part may hold a piece of the password."""
    service = layout.POSTGRES
    try:
        url = urlsplit(text)
        port = url.port
    except ValueError:
        return "is not a valid URL"
    names = "|".join(map(re.escape, (service.name, service.members[0], *service.addresses("kubernetes"))))
    hosts = rf"({names})(\.{layout.NAMESPACE}(\.svc(\.[a-z0-9.-]+)?)?)?"
    parameters = parse_qs(url.query, keep_blank_values=True)
    identifiers = (url.username or "", url.path[1:] or _DEFAULT.name)
    checks = {
        "does not begin with postgresql://": url.scheme in ("postgresql", "postgres"),
        f"names a host other than {service.name}": re.fullmatch(hosts, url.hostname or ""),
        f"names a port other than {service.port}": port in (None, service.port),
        "needs a user and a database that begin with a letter, and have only letters, digits, _ and -": all(
            map(_NAME.fullmatch, identifiers)
        ),
        "names a reserved user or database, such as postgres": not any(map(_RESERVED.fullmatch, identifiers)),
        "has no password": url.password,
        "has parameters other than sslmode=require or sslmode=verify-ca": not url.fragment
        and parameters in ({}, {"sslmode": ["require"]}, {"sslmode": ["verify-ca"]}),
    }
    return next((problem for problem, holds in checks.items() if not holds), None)
