"""Makes the secrets of a cluster: passwords, the log's signing key, a private authority and its certificates.

`deploy/make_secrets.py` loads this file by its path, so it imports nothing from zkp_nb.
"""

from __future__ import annotations

import datetime
import ipaddress
import secrets
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

AUTHORITY_YEARS, MACHINE_YEARS = 20, 5
PASSWORDS = (
    "postgres_password", "replication_password", "database_password", "counters_password", "jwt_secret",
    "grafana_admin_password",
)  # fmt: skip


def pem(key: ec.EllipticCurvePrivateKey | ed25519.Ed25519PrivateKey) -> str:
    """A private key as PEM."""
    encoding, form = serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8
    return key.private_bytes(encoding, form, serialization.NoEncryption()).decode()


def certificate(
    name: str, key: ec.EllipticCurvePrivateKey, years: int, issuer: x509.Name | None,
    signer: ec.EllipticCurvePrivateKey, names: list[x509.GeneralName],
) -> str:  # fmt: skip
    """A certificate as PEM: an authority's where there is no issuer, else one for both ends of a connection."""
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
    now, authority = datetime.datetime.now(datetime.UTC), issuer is None
    usage = dict.fromkeys(
        ("content_commitment", "key_encipherment", "data_encipherment", "key_agreement", "encipher_only",
         "decipher_only"), False,
    )  # fmt: skip
    builder = (
        x509.CertificateBuilder(issuer or subject, subject, key.public_key(), x509.random_serial_number())
        .not_valid_before(now - datetime.timedelta(hours=1))
        .not_valid_after(now + datetime.timedelta(days=365 * years))
        .add_extension(x509.BasicConstraints(authority, 0 if authority else None), critical=True)
        .add_extension(
            x509.KeyUsage(
                digital_signature=not authority, key_cert_sign=authority, crl_sign=authority, **usage
            ),
            critical=True,
        )
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .add_extension(
            x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False
        )
    )
    if not authority:
        both = [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]
        builder = builder.add_extension(x509.ExtendedKeyUsage(both), critical=False)
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
    return builder.sign(signer, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()


def make(inventory: dict[str, Any], kept: dict[str, Any]) -> dict[str, Any]:
    """All secrets for the machines of an inventory; what is kept stays as it is, but for certificates."""
    made: dict[str, Any] = {name: secrets.token_urlsafe(32) for name in PASSWORDS}
    made["log_signing_key"] = pem(ed25519.Ed25519PrivateKey.generate())
    if "authority_key" not in kept:
        key = ec.generate_private_key(ec.SECP256R1())
        made["authority_key"] = pem(key)
        made["authority"] = certificate("zkp ledger", key, AUTHORITY_YEARS, None, key, [])
    made |= kept
    authority = x509.load_pem_x509_certificate(made["authority"].encode())
    signer = serialization.load_pem_private_key(made["authority_key"].encode(), None)
    assert isinstance(signer, ec.EllipticCurvePrivateKey)
    group = inventory["ledger"]
    watching = inventory.get("monitoring", {}).get("hosts") or {}
    made["machine_certificates"] = {}
    for machine, its in (watching | group["hosts"]).items():
        key = ec.generate_private_key(ec.SECP256R1())
        serves = ("zkp-ledger", group["vars"]["public_name"]) if machine in group["hosts"] else ()
        names: list[x509.GeneralName] = [x509.DNSName(name) for name in (machine, *serves)]
        names.append(x509.IPAddress(ipaddress.ip_address(its["address"])))
        shown = certificate(machine, key, MACHINE_YEARS, authority.subject, signer, names)
        made["machine_certificates"][machine] = shown + pem(key)
    return made
