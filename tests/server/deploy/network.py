"""A network namespace for each machine, joined by a bridge, so that machines can be cut off from each other.

The tests must run in an empty network namespace of their own, as `.ci/jobs/cluster` starts them. The bridge is made
there, and this machine's own network is never changed.
"""

from __future__ import annotations

import os
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.server.deploy.local.layout import LOOPBACK, MONITOR

ADDRESSES = {name: address.replace("127.0.0.", "192.0.2.") for name, address in LOOPBACK.items()}
"""The monitor's address is the bridge's: it stays with the tests."""

NOBODY = "02:00:00:00:00:ff"


def is_private() -> bool:
    return os.environ.get("ZKP_NB_PRIVATE_NETWORK") == "1"


def ip(*commands: str, inside: list[str] | None = None) -> None:
    words = [*(inside or []), "ip", "-batch", "-"]
    subprocess.run(words, input="\n".join(commands) + "\n", text=True, check=True)


@dataclass(frozen=True)
class Network:
    launchers: dict[str, list[str]]

    @contextmanager
    def partition(self, alone: str) -> Iterator[None]:
        """Packets between one machine and the others vanish without an error. Clients still reach all three."""
        others = [name for name in self.launchers if name != alone]
        pairs = [pair for other in others for pair in ((alone, other), (other, alone))]
        for source, target in pairs:
            command = f"neigh replace {ADDRESSES[target]} lladdr {NOBODY} dev eth0 nud permanent"
            ip(command, inside=self.launchers[source])
        try:
            yield
        finally:
            for source, target in pairs:
                ip(f"neigh del {ADDRESSES[target]} dev eth0", inside=self.launchers[source])

    @contextmanager
    def distance(self, round_trip_ms: float) -> Iterator[None]:
        """Delays every machine's link. A round trip between two machines crosses four such delays, a client's two."""
        with ExitStack() as stack:
            for number, name in enumerate(self.launchers):
                stack.enter_context(_delayed(name, number, round_trip_ms / 4))
            yield


@contextmanager
def _delayed(link: str, number: int, milliseconds: float) -> Iterator[None]:
    """Puts wirefilter between a link and the bridge. Unlike netem, it needs no support in the kernel."""
    near, far, bridge = f"near{number}", f"far{number}", f"region{number}"
    with ExitStack() as stack:
        hub = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="zkp-")), "hub")
        ip(f"tuntap add {near} mode tap", f"tuntap add {far} mode tap", f"link add name {bridge} type bridge")
        stack.callback(
            ip, f"link set {link} master zkp", *(f"link del {name}" for name in (near, far, bridge))
        )
        ip(f"link set {near} master {bridge} up", f"link set {far} master zkp up")
        ip(f"link set {link} master {bridge}", f"link set {bridge} up")
        for words in (
            ["vde_switch", "--hub", "--tap", near, "--sock", hub],
            ["wirefilter", "-v", f"{hub}:tap://{far}", "-d", f"{milliseconds:g}"],
        ):
            # Each ends when its input is closed.
            process = stack.enter_context(
                subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
            )
            stack.callback(process.kill)
            while not (hub / "ctl").exists():
                assert process.poll() is None
                time.sleep(0.05)
        yield


@contextmanager
def network() -> Iterator[Network]:
    ip("link set lo up", "link add name zkp type bridge", f"addr add {ADDRESSES[MONITOR]}/24 dev zkp")
    ip("link set zkp up")
    launchers = {}
    with ExitStack() as stack:
        for name in (name for name in ADDRESSES if name != MONITOR):
            # It holds the namespace until its input is closed.
            words = ["unshare", "--net", "sh", "-c", "echo; exec cat"]
            holder = stack.enter_context(
                subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            )
            assert holder.stdout.readline()
            launchers[name] = ["nsenter", f"--net=/proc/{holder.pid}/ns/net"]
            ip(
                f"link add name {name} type veth peer name eth0 netns {holder.pid}",
                f"link set {name} master zkp up",
            )
            setup = ("link set lo up", f"addr add {ADDRESSES[name]}/24 dev eth0", "link set eth0 up")
            ip(*setup, inside=launchers[name])
        yield Network(launchers)
