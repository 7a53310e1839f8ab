"""A local stand-in for the HTTP endpoints of Slack and PagerDuty."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


def until(true: Callable[[], object], what: object, seconds: float = 300) -> None:
    end = time.monotonic() + seconds
    while not true():
        assert time.monotonic() < end, what
        time.sleep(0.5)


class Receiver:
    """Keeps what Alertmanager posts."""

    def __init__(self) -> None:
        self.url = ""
        self.posted: dict[str, list[dict[str, Any]]] = {"/slack": [], "/pagerduty": []}

    def variables(self, slack: bool = True, pagerduty: bool = True) -> dict[str, str]:
        """The variables of `defaults.yml` that send notifications here."""
        return {
            "slack_webhook_url": f"{self.url}/slack" if slack else "",
            "pagerduty_routing_key": "a-test-key" if pagerduty else "",
            "pagerduty_url": f"{self.url}/pagerduty",
        }

    def slack(self) -> set[str]:
        """Titles of the messages."""
        return {each["attachments"][0]["title"] for each in list(self.posted["/slack"])}

    def pagerduty(self) -> dict[str, str]:
        """The severity of each incident, by the name of its alert."""
        events = [
            each["payload"] for each in list(self.posted["/pagerduty"]) if each["event_action"] == "trigger"
        ]
        return {each["summary"].partition(":")[0]: each["severity"] for each in events}


@contextmanager
def receiving() -> Iterator[Receiver]:
    receiver = Receiver()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            receiver.posted[self.path].append(
                json.loads(self.rfile.read(int(self.headers["content-length"])))
            )
            self.send_response(200)
            self.end_headers()
            self.wfile.write(b"ok")

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        receiver.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield receiver
        finally:
            server.shutdown()
