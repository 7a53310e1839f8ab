"""A request that waits says why, and can be interrupted."""

import threading
from contextlib import closing, contextmanager, nullcontext
from http.server import BaseHTTPRequestHandler, HTTPServer

import httpx
import pytest

from tests.stories.register.conftest import member_of, running_node
from tests.verification.trails.conftest import kernel
from zkp_nb.ledger import waiting
from zkp_nb.ledger.http import Http
from zkp_nb.notebook import session
from zkp_nb.progress import progress_bar, reporting_to


@contextmanager
def server_that_answers(status_now):
    """Yields a connection to a server whose status comes from a function."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(status_now())
            self.send_header("Retry-After", "1")
            self.send_header("Content-Length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        try:
            with closing(Http(f"http://127.0.0.1:{server.server_port}", None, None, 60.0)) as http:
                yield http
        finally:
            server.shutdown()
            thread.join()


@pytest.mark.parametrize(("status", "cause"), [(429, waiting.RATE_LIMIT), (503, waiting.OUTAGE)])
def test_a_long_wait_is_shown_and_can_be_interrupted(status, cause, monkeypatch):
    monkeypatch.setattr(waiting, "SILENT_SECONDS", 0.2)

    def interrupt_at_the_cause(stage, done, total):
        if stage == cause and threading.current_thread() is threading.main_thread():
            raise KeyboardInterrupt

    with (
        server_that_answers(lambda: status) as http,
        reporting_to(interrupt_at_the_cause),
        pytest.raises(KeyboardInterrupt),
    ):
        http.content("/")


def test_a_silent_server_is_shown_while_the_request_is_open(monkeypatch):
    monkeypatch.setattr(waiting, "SILENT_SECONDS", 0.05)
    stages, was_shown = [], threading.Event()

    def show(stage, done, total):
        stages.append(stage)
        was_shown.set()

    with server_that_answers(lambda: 200 if was_shown.wait(20) else 500) as http, reporting_to(show):
        http.content("/")
    assert stages == [waiting.NO_ANSWER]


def test_a_short_wait_is_not_shown(monkeypatch):
    monkeypatch.setattr(waiting, "SILENT_SECONDS", 600)
    stages, statuses = [], iter([429, 200])
    with (
        server_that_answers(lambda: next(statuses)) as http,
        reporting_to(lambda *shown: stages.append(shown)),
    ):
        http.content("/")
    assert stages == []


@pytest.mark.parametrize("is_quiet", [False, True])
def test_a_terminal_shows_the_wait_unless_it_is_quiet(is_quiet, monkeypatch, capsys):
    monkeypatch.setattr(waiting, "SILENT_SECONDS", 0)
    monkeypatch.setattr("zkp_nb.progress.DELAY_S", 0)
    monkeypatch.setattr("sys.stderr.isatty", lambda: True)
    monkeypatch.delenv("ZKP_NB_QUIET", raising=False)
    statuses = iter([429, 200])
    surrounding_work = progress_bar(quiet=True) if is_quiet else nullcontext()
    with server_that_answers(lambda: next(statuses)) as http, surrounding_work:
        http.content("/")
    assert (waiting.RATE_LIMIT in capsys.readouterr().err) != is_quiet


def test_tracking_says_that_it_waits_for_a_rate_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(waiting, "SILENT_SECONDS", 0)
    monkeypatch.chdir(tmp_path)
    was_shown, send = threading.Event(), httpx.Client.send

    def refuse_entries(client, request, **options):
        if request.method == "POST" and not was_shown.is_set():
            return httpx.Response(429, headers={"Retry-After": "1"}, request=request)
        return send(client, request, **options)

    def show(stage, done, total):
        if "rate limit" in stage:
            was_shown.set()

    with (
        running_node(tmp_path / "node") as node,
        member_of(node, "author"),
        kernel("%zkp_track on") as notebook,
    ):
        monkeypatch.setattr(httpx.Client, "send", refuse_entries)
        notebook.run("frame = pd.DataFrame({'x': range(20)})")
        session.tracking.wait(show)
        assert was_shown.is_set()
        assert (session.tracking.is_rate_limited, session.log_size()) == (False, 1)
