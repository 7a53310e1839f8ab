"""`zkp token`: issues a JWT that nodes with the same `JWT_SECRET` accept."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Final, get_args

import click

_SECONDS: Final = {"s": 1, "m": 60, "h": 3600, "d": 86_400}


def _lifetime(context: click.Context, parameter: click.Parameter, text: str) -> int:
    match = re.fullmatch(r"([1-9][0-9]{0,5})([smhd])", text)
    if match is None:
        raise click.BadParameter("Write a number and a unit (s, m, h or d), such as 30m or 90d.")
    return int(match[1]) * _SECONDS[match[2]]


@click.command()
@click.argument("subject")
@click.option(
    "--role",
    "grants",
    multiple=True,
    required=True,
    help="A role to grant: reader, submitter, prover, auditor or admin. May be repeated.",
)
@click.option("--namespace", help="Where the roles apply. Default: the node's own namespace.")
@click.option(
    "--lifetime", default="24h", show_default=True, callback=_lifetime, help="Such as 30m, 12h or 90d."
)
@click.option("--config", type=click.Path(path_type=Path), envvar="ZKP_CONFIG", help="Settings file (TOML).")
def token(
    subject: str, grants: Sequence[str], namespace: str | None, lifetime: int, config: Path | None
) -> None:
    """Print a JWT for SUBJECT, signed with JWT_SECRET.

    A token cannot be revoked on its own; changing JWT_SECRET revokes all of them. For long-lived access,
    prefer `zkp keys create`.
    """
    from zkp_nb import server

    if not subject.strip():
        raise click.BadParameter("It must not be empty.", param_hint="SUBJECT")
    if not os.environ.get("JWT_SECRET"):
        raise server.SettingsError(
            "The secret JWT_SECRET is missing.", todo="Set it to the value that the nodes have."
        )
    settings = server.Settings.load(config)
    from joserfc import jwt
    from joserfc.jwk import OctKey

    from zkp_nb.server.auth import Role, key_name

    security, known = settings.security, get_args(Role)
    if "HS256" not in security.jwt_algorithms:
        raise server.SettingsError(
            "The nodes would refuse this token.",
            why="[security] jwt_algorithms does not list HS256.",
            todo="Add it, or get a token from your identity provider.",
        )
    for role in grants:
        if role not in known:
            raise click.BadParameter(f"{role!r} is not one of {', '.join(known)}.", param_hint="--role")
    if namespace is not None and not re.fullmatch(r"[a-z0-9-]{1,64}", namespace):
        raise click.BadParameter("Use lowercase letters, digits and hyphens.", param_hint="--namespace")
    roles = {namespace or settings.server.namespace: list(dict.fromkeys(grants))}
    secret, now = os.environ["JWT_SECRET"], int(time.time())
    claims = {"iss": security.jwt_issuer, "aud": security.jwt_audience, "sub": subject, "roles": roles}
    claims_in_time = {**claims, "iat": now, "exp": now + lifetime}
    click.echo(
        jwt.encode({"alg": "HS256", "kid": key_name(secret)}, claims_in_time, OctKey.import_key(secret))
    )
