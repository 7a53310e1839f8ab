"""Explains why a server's certificate was refused."""

from __future__ import annotations

import ssl
from typing import Final, NamedTuple


class CertificateProblem(NamedTuple):
    """The cause, and what the user can do."""

    why: str
    todo: str


_UNTRUSTED: Final = CertificateProblem(
    "Its certificate is not trusted.",
    "Add its authority to the system's certificate store, or name a PEM file of it in SSL_CERT_FILE.",
)
_OTHER_NAME: Final = CertificateProblem(
    "Its certificate is for another host name.",
    "Connect by a name that the certificate lists, or ask the operator for a certificate with this name.",
)
_EXPIRED: Final = CertificateProblem(
    "Its certificate has expired.",
    "Check this computer's clock, and ask the operator to renew the certificate.",
)
_TOO_EARLY: Final = CertificateProblem(
    "Its certificate is not valid yet.", "Check the clocks of this computer and of the server."
)

# truststore passes on the codes of Windows and macOS in place of OpenSSL's.
_BY_CODE: Final = {
    9: _TOO_EARLY,  # X509_V_ERR_CERT_NOT_YET_VALID
    10: _EXPIRED,  # X509_V_ERR_CERT_HAS_EXPIRED
    62: _OTHER_NAME,  # X509_V_ERR_HOSTNAME_MISMATCH
    64: _OTHER_NAME,  # X509_V_ERR_IP_ADDRESS_MISMATCH
    0x800B0101: _EXPIRED,  # CERT_E_EXPIRED
    0x800B010F: _OTHER_NAME,  # CERT_E_CN_NO_MATCH
    -67602: _OTHER_NAME,  # errSecHostNameMismatch
    -67818: _EXPIRED,  # errSecCertificateExpired
    -67819: _TOO_EARLY,  # errSecCertificateNotValidYet
}


def certificate_problem(error: BaseException | None) -> CertificateProblem | None:
    """Returns the problem if a refused certificate is among the causes of an error."""
    while error is not None and not isinstance(error, ssl.SSLCertVerificationError):
        error = error.__cause__ or error.__context__
    return None if error is None else _BY_CODE.get(getattr(error, "verify_code", 0), _UNTRUSTED)
