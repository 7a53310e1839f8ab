"""A signer's static site on loopback, over HTTPS."""

import ssl
from contextlib import contextmanager
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread
from types import SimpleNamespace

import trustme


@contextmanager
def serving_site(folder):
    """Yields the site. It records its `requests`, and answers all of them with `status` if that is set."""
    root = folder / "root"
    root.mkdir(parents=True)
    site = SimpleNamespace(root=root, authority=folder / "authority.pem", requests=[], status=None)

    class Handler(SimpleHTTPRequestHandler):
        def __init__(self, *arguments):
            super().__init__(*arguments, directory=root)

        def do_GET(self):
            site.requests.append(self.path)
            if site.status is None:
                super().do_GET()
                return
            self.send_response(site.status)
            self.send_header("Location", "/uploads/list.json")
            self.end_headers()

        def end_headers(self):
            self.send_header("Access-Control-Allow-Origin", "*")
            super().end_headers()

        def log_message(self, *_):
            pass

    authority = trustme.CA()
    authority.cert_pem.write_to_path(site.authority)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("localhost").configure_cert(context)
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        site.domain = f"localhost:{server.server_port}"
        Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield site
        finally:
            server.shutdown()
