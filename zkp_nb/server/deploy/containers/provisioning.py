"""Generates the secrets of a container deployment, in groups: each service mounts only its own."""

from __future__ import annotations

import base64
import datetime
import hashlib
import ipaddress
import os
import re
import secrets
import ssl
from collections.abc import Mapping
from pathlib import Path
from typing import Final, Protocol

import httpx
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy import credentials
from zkp_nb.server.deploy.containers import jaeger, layout
from zkp_nb.server.deploy.containers.database_url import Login, parse_database_url
from zkp_nb.server.settings import MIN_SECRET
from zkp_nb.util.files import write_private

AUTHORITY_NAME: Final = "zkp ledger"
RENEW_WITHIN: Final = datetime.timedelta(days=90)

SHARED: Final = {
    "node": ("log_signing_key", "counters_password"),
    "postgres": ("postgres_password", "replication_password"),
    "valkey": ("counters_password",),
}
"""What a group gets from the group `authority`, besides a certificate."""


_RUN_AGAIN: Final = (
    f"Then run `kubectl -n {layout.NAMESPACE} delete job setup --ignore-not-found`, and repeat your `kubectl apply`"
    " or `./deploy.sh kubernetes`."
)


class SecretRefused(ZkpError):
    """A secret of the operator's cannot be used, so another attempt would fail too."""


class Store(Protocol):
    """Where groups of secrets are kept."""

    def read(self, group: str) -> dict[str, str]:
        """Returns the group's files by name, which is empty for a new group."""

    def write(self, group: str, files: Mapping[str, str]) -> None:
        """Adds or replaces files of a group."""

    def delete(self, group: str) -> None:
        """Removes all files of a group."""


class Volumes:
    """A folder for each group."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def read(self, group: str) -> dict[str, str]:
        """See `Store`."""
        return {path.name: path.read_text("utf-8") for path in (self._folder / group).glob("[!.]*")}

    def write(self, group: str, files: Mapping[str, str]) -> None:
        """See `Store`."""
        for name, text in files.items():
            write_private(self._folder / group / name, text)

    def delete(self, group: str) -> None:
        """See `Store`."""
        for name in self.read(group):
            (self._folder / group / name).unlink()
        os.sync()


class KubernetesSecrets:
    """The secret `zkp-ledger-GROUP` for each group, reached with the pod's service account."""

    def __init__(self, account: Path = Path(layout.SERVICE_ACCOUNT), seconds: float = 60) -> None:
        context = ssl.create_default_context(cafile=account / "ca.crt")
        # As kubectl does, accept authorities without key usage (MicroK8s) or key identifiers (older EKS).
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        self._client = httpx.Client(
            base_url=httpx.URL(
                scheme="https",
                host=os.environ["KUBERNETES_SERVICE_HOST"],
                port=int(os.environ["KUBERNETES_SERVICE_PORT"]),
                path=f"/api/v1/namespaces/{layout.NAMESPACE}",
            ),
            headers={"Authorization": f"Bearer {(account / 'token').read_text('utf-8').strip()}"},
            verify=context,
            trust_env=False,
            timeout=seconds,
        )

    def read(self, group: str) -> dict[str, str]:
        """See `Store`."""
        answer = self._client.get(f"secrets/zkp-ledger-{group}")
        data = {} if answer.status_code == 404 else answer.raise_for_status().json().get("data", {})
        return {name: base64.b64decode(value).decode() for name, value in data.items()}

    def write(self, group: str, files: Mapping[str, str]) -> None:
        """See `Store`."""
        name, kind = f"zkp-ledger-{group}", "kubernetes.io/tls" if group == "tls" else "Opaque"
        body = {"stringData": dict(files)}
        answer = self._client.post("secrets", json={"metadata": {"name": name}, "type": kind, **body})
        # If two jobs run at once, the second must not replace the signing key of the first.
        if answer.status_code == 409 and group != "authority":
            patch = {"Content-Type": "application/merge-patch+json"}
            answer = self._client.patch(f"secrets/{name}", json=body, headers=patch)
        answer.raise_for_status()

    def delete(self, group: str) -> None:
        """See `Store`."""
        answer = self._client.delete(f"secrets/zkp-ledger-{group}")
        if answer.status_code != 404:
            answer.raise_for_status()

    def close(self) -> None:
        """Releases the connection."""
        self._client.close()


def provide(store: Store, platform: layout.Platform, public_name: str = "") -> list[str]:
    """Creates what is missing and renews certificates that expire soon. Returns the groups that changed.

    Raises:
        ZkpError: the signing key's group is lost, but the nodes' is not.
        SecretRefused: nothing was created, so new pods wait for their secrets instead of crashing.
    """
    login = _check_operator_secrets(store) if platform == "kubernetes" else None
    changed = []
    root = store.read("authority")
    if "log_signing_key" not in root:
        if store.read("node"):
            raise ZkpError(
                "The secrets of the group `authority` are missing, but those of the nodes exist.",
                why="New ones would replace the key that signs the log.",
                todo="Restore them from your export.",
            )
        root = _new_authority()
        # Before the key, so that a crash cannot leave a new key without its permit.
        store.write(layout.PERMIT, {_permit_name(root["authority"]): "unused"})
        store.write("authority", root)
        changed += ["authority", layout.PERMIT]
    for group, (wanted, files) in _groups(root, platform, public_name).items():
        present = store.read(group)
        if login and group == "postgres":
            files |= {"user": login.user, "database": login.database}
        stem = "tls" if group == "tls" else "server"
        if wanted and _is_due(present.get(f"{stem}.crt"), wanted, root, ours_only=group != "tls"):
            files[f"{stem}.key"], files[f"{stem}.crt"] = _issue(root, wanted)
        if files := {name: text for name, text in files.items() if present.get(name) != text}:
            store.write(group, files)
            changed.append(group)
    if _provide_for_dask(store):
        changed.append("dask")
    if login:  # on Compose, these come from the operator's environment
        for group, files in _operator_secrets(login).items():
            if missing := {name: files[name] for name in files.keys() - store.read(group).keys()}:
                store.write(group, missing)
                changed.append(group)
    return changed


def offers_permit(store: Store, authority: str) -> bool:
    """Whether the store has the permit to create a database for the deployment with this certificate authority."""
    return _permit_name(authority) in store.read(layout.PERMIT)


def take_permit(store: Store, authority: str, permit: Path) -> None:
    """Moves the permit to create a database from the store to a server's disk, if the store has it.

    It becomes valid there only after it has left the store, so an interrupted move neither doubles nor loses it.
    """
    pending = permit.with_suffix(".pending")
    if offers_permit(store, authority):
        write_private(pending, "")
    if pending.exists():
        store.delete(layout.PERMIT)
        pending.replace(permit)


def _permit_name(authority: str) -> str:
    """Names the permit after the authority that was generated with the key, so that it serves no imported key."""
    return hashlib.sha256(authority.encode()).hexdigest()


def _check_operator_secrets(store: Store) -> Login:
    """Returns the login of `database-url`, or one with a new password if the operator gave none."""
    given = store.read("secrets")
    if "jwt-secret" in given and len(given["jwt-secret"]) < MIN_SECRET:
        raise SecretRefused(
            f"The secret jwt-secret has {len(given['jwt-secret'])} characters, and needs at least {MIN_SECRET}.",
            todo=f"Run `kubectl -n {layout.NAMESPACE} patch secret zkp-ledger-secrets -p 'data: {{jwt-secret: null}}'`"
            f" to have one generated. {_RUN_AGAIN}",
        )
    recorded = store.read("postgres")
    deployed = Login(
        secrets.token_urlsafe(32), recorded.get("user", Login.user), recorded.get("database", Login.database)
    )
    if "database-url" not in given:
        return deployed
    try:
        login = parse_database_url(given["database-url"])
    except ZkpError as error:
        raise SecretRefused(error.what, why=error.why, todo=f"{error.todo} {_RUN_AGAIN}") from None
    if recorded and (login.user, login.database) != (deployed.user, deployed.database):
        raise SecretRefused(
            "The secret database-url names another user or database than this ledger was created with.",
            todo=f"Write it as postgresql://{deployed.user}:PASSWORD@postgres/{deployed.database}. {_RUN_AGAIN}",
        )
    return login


def import_authority(store: Store, exported: object) -> None:
    """Takes over the exported secrets of another deployment.

    Raises:
        ZkpError: they are incomplete, or this deployment has others.
    """
    if (
        not isinstance(exported, dict)
        or exported.keys() != _new_authority().keys()
        or not all(isinstance(each, str) for each in exported.values())
    ):
        raise ZkpError("This is not the output of `./deploy.sh export-secrets`.")
    if store.read("authority") not in ({}, exported):
        raise ZkpError(
            "This server already has other secrets.",
            why="Replacing them would lose the key that signs its log.",
            todo="Import on a new server. To delete this deployment and its data: ./deploy.sh compose down --volumes",
        )
    store.write("authority", exported)


def import_certificate(store: Store, text: str) -> None:
    """Takes the operator's certificate chain and key, given in one PEM text, as the public ones.

    Raises:
        ZkpError: they cannot be read, or do not belong together.
    """
    todo = "Put the chain, your certificate first, in certs/server.crt, and its unencrypted key in certs/server.key."
    pem = serialization.Encoding.PEM
    try:
        chain = x509.load_pem_x509_certificates(text.encode())
        key = serialization.load_pem_private_key(text.encode(), None)
    except ValueError, TypeError:
        raise ZkpError("The certificate or its key is not valid PEM.", todo=todo) from None
    if chain[0].public_key() != key.public_key():
        raise ZkpError("The key does not belong to the certificate.", todo=todo)
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    public = b"".join(each.public_bytes(pem) for each in chain)
    store.write("tls", {"tls.key": private.decode(), "tls.crt": public.decode()})


def forget_certificate(store: Store, public_name: str) -> None:
    """Replaces the public certificate with a generated one. Deleting it instead would stop a running nginx."""
    provide(store, "compose", public_name)
    root = store.read("authority")
    names, _ = _groups(root, "compose", public_name)["tls"]
    key, certificate = _issue(root, names)
    store.write("tls", {"tls.key": key, "tls.crt": certificate})


def _provide_for_dask(store: Store) -> bool:
    """Creates or renews the Dask cluster's certificate, and returns whether it did.

    Dask runs the code of any peer with a certificate from its authority, whatever name that has. The cluster therefore
    has an authority of its own, which signs this one certificate and whose key is not kept.
    """
    root, names = _certificate_authority("zkp ledger dask"), [layout.DASK_SCHEDULER.name]
    if not _is_due(store.read("dask").get("server.crt"), names, root, ours_only=True):
        return False
    key, certificate = _issue(root, names)
    store.write("dask", {"authority.pem": root["authority"], "server.key": key, "server.crt": certificate})
    return True


def _certificate_authority(name: str) -> dict[str, str]:
    key = ec.generate_private_key(ec.SECP256R1())
    return {
        "authority_key": credentials.pem(key),
        "authority": credentials.certificate(name, key, credentials.AUTHORITY_YEARS, None, key, []),
    }


def _new_authority() -> dict[str, str]:
    passwords = ("postgres_password", "replication_password", "counters_password")
    return {
        **_certificate_authority(AUTHORITY_NAME),
        **{name: secrets.token_urlsafe(32) for name in passwords},
        "log_signing_key": credentials.pem(ed25519.Ed25519PrivateKey.generate()),  # last: it marks completion
    }


def _operator_secrets(login: Login) -> dict[str, dict[str, str]]:
    url = f"postgresql://{login.user}:{login.password}@postgres/{login.database}"
    return {
        "secrets": {"database-url": url, "jwt-secret": secrets.token_urlsafe(32)},
        "grafana": {"admin-password": secrets.token_urlsafe(32)},
    }


def _groups(
    root: Mapping[str, str], platform: layout.Platform, public_name: str
) -> dict[str, tuple[list[str], dict[str, str]]]:
    """For each group, the names in its certificate and its other files."""
    found: dict[str, tuple[list[str], dict[str, str]]] = {
        "tls": (list(dict.fromkeys([public_name or "localhost", "localhost"])), {})
    }
    for service in layout.SERVICES:
        if service.certs:
            names = [layout.NODE_NAME] if service.is_node else [*service.addresses(platform), service.name]
            files = {name: root[name] for name in SHARED.get(service.certs, ())}
            found[service.certs] = (
                [*dict.fromkeys(names), "localhost"],
                files | {"authority.pem": root["authority"]},
            )
    found["jaeger"][1]["jaeger.yml"] = jaeger.configuration()  # its image runs none of our code
    return found


def _is_due(text: str | None, names: list[str], root: Mapping[str, str], *, ours_only: bool) -> bool:
    if text is None:
        return True
    certificate = x509.load_pem_x509_certificate(text.encode())
    if certificate.issuer != x509.load_pem_x509_certificate(root["authority"].encode()).subject:
        return ours_only
    named = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    left = certificate.not_valid_after_utc - datetime.datetime.now(datetime.UTC)
    return left < RENEW_WITHIN or not set(map(_general_name, names)) <= set(named)


def _general_name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        if not re.fullmatch(r"(\*\.)?[A-Za-z0-9.-]{1,253}", name):
            raise ZkpError(
                f"ZKP_PUBLIC_NAME is {name!r}, which is no host name.",
                todo="Write it without scheme or port, such as ledger.example.org.",
            ) from None
        return x509.DNSName(name)


def _issue(root: Mapping[str, str], names: list[str]) -> tuple[str, str]:
    signer = serialization.load_pem_private_key(root["authority_key"].encode(), None)
    assert isinstance(signer, ec.EllipticCurvePrivateKey)
    issuer = x509.load_pem_x509_certificate(root["authority"].encode()).subject
    key, years = ec.generate_private_key(ec.SECP256R1()), credentials.MACHINE_YEARS
    alternatives = [_general_name(name) for name in names]
    return credentials.pem(key), credentials.certificate(
        names[0][:64], key, years, issuer, signer, alternatives
    )
