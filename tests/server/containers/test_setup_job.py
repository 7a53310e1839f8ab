"""The setup job accepts the certificates that kubectl accepts, and no others."""

import ssl
import threading
from contextlib import closing
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from ipaddress import ip_address

import httpx
import pytest
import trustme
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from zkp_nb.server.deploy.containers.provisioning import KubernetesSecrets
from zkp_nb.server.deploy.credentials import pem


class EmptyApi(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_error(404)


def bare_certificate(name, key, signer, extension):
    names = map(x509.Name.from_rfc4514_string, ("CN=root", f"CN={name}"))
    now, day = datetime.now(UTC), timedelta(days=1)
    builder = x509.CertificateBuilder(
        *names, key.public_key(), x509.random_serial_number(), now - day, now + day
    )
    certificate = builder.add_extension(extension, False).sign(signer, hashes.SHA256())
    return certificate.public_bytes(serialization.Encoding.PEM).decode()


def test_an_authority_needs_no_key_usage_or_identifier(tmp_path, monkeypatch):
    def context_of_python_3_13(create=ssl.create_default_context, **options):
        context = create(**options)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    monkeypatch.setattr(ssl, "create_default_context", context_of_python_3_13)
    root, key = (ec.generate_private_key(ec.SECP256R1()) for _ in range(2))
    address = x509.SubjectAlternativeName([x509.IPAddress(ip_address("127.0.0.1"))])
    (tmp_path / "token").write_text("dummy")
    (tmp_path / "ca.crt").write_text(bare_certificate("root", root, root, x509.BasicConstraints(True, None)))
    (tmp_path / "api.pem").write_text(pem(key) + bare_certificate("api", key, root, address))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "api.pem")
    with HTTPServer(("127.0.0.1", 0), EmptyApi) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
        monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(server.server_port))
        try:
            with closing(KubernetesSecrets(tmp_path)) as store:
                assert store.read("authority") == {}
            trustme.CA().cert_pem.write_to_path(tmp_path / "ca.crt")
            with (
                closing(KubernetesSecrets(tmp_path)) as store,
                pytest.raises(httpx.ConnectError, match="VERIFY"),
            ):
                store.read("authority")
        finally:
            server.shutdown()
