"""One service of `defaults.yml`, run as a detached process instead of a systemd unit."""

from __future__ import annotations

import os
import re
import shlex
import signal
import subprocess
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import psutil

from zkp_nb.server.deploy.local import programs
from zkp_nb.util.waiting import wait_for

_INHERITED = ("HOME", "PYTHONPATH", "PYTHONPYCACHEPREFIX")
_STOP_SECONDS = 60


@dataclass(frozen=True)
class Service:
    """A service of one machine. Its process outlives this object, and a later one finds it again.

    Attributes:
        folder: of the machine.
        definition: its item in `services` or `monitoring_services`.
        launcher: a command prefix that enters the machine, such as `nsenter`.
    """

    folder: Path
    definition: Mapping[str, str]
    launcher: Sequence[str] = ()

    @property
    def name(self) -> str:
        """The name of its unit."""
        return self.definition["name"]

    @property
    def program(self) -> str:
        """The name of its program, behind a wrapper if it has one."""
        words = shlex.split(self.definition["run"])
        return Path(words[_program_positions(words)[-1]]).name

    @property
    def log(self) -> Path:
        """The file with its output."""
        return self.folder / f"{self.name}.log"

    @property
    def runs(self) -> bool:
        """Whether it has been started and has not ended."""
        return self._process() is not None

    def processes(self) -> list[psutil.Process]:
        """Returns its process and that one's descendants."""
        return family(self._process())

    def start(self) -> None:
        """Starts it unless it runs, and does not wait until it is ready."""
        if self.runs:
            return
        if "before" in self.definition:
            subprocess.run(shlex.split(self.definition["before"]), check=True)
        # The program `setsid`, because portable builds of Python lack that option of `posix_spawn`.
        words = ["setsid", "env", "-C", str(self.folder), *self.launcher, *programs.unprivileged()]
        words += self._command()
        streams = [
            (os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
            (os.POSIX_SPAWN_OPEN, 1, str(self.log), os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600),
            (os.POSIX_SPAWN_DUP2, 1, 2),
        ]
        pid = os.posix_spawnp(words[0], words, self.environment(), file_actions=streams)
        self._pid_file.write_text(_identity(pid))

    def send(self, what: signal.Signals) -> None:
        """Sends a signal to its main process, if it runs."""
        signal_all(self.processes()[:1], what)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        """Sends a signal and waits for the end. As systemd does, it then kills what is left of the service."""
        processes = self.processes()
        spares_children = "KillMode=process" in self.definition.get("also", "")
        if spares_children:
            processes = processes[:1]
        signal_all(processes[:1], how)
        signal_all(processes, signal.SIGCONT)
        wait_for_end(processes[:1])
        if processes and not spares_children:
            with suppress(ProcessLookupError):  # children that began meanwhile, such as a trial restore
                os.killpg(processes[0].pid, signal.SIGKILL)
        kill(processes)

    def _command(self) -> list[str]:
        """Returns its command, with the programs that this machine has."""
        words = shlex.split(self.definition["run"])
        for position in reversed(_program_positions(words)):
            words[position : position + 1] = programs.command(Path(words[position]).name)
        return words

    @property
    def _pid_file(self) -> Path:
        return self.folder / f"{self.name}.pid"

    def _process(self) -> psutil.Process | None:
        with suppress(OSError, ValueError, psutil.Error):
            recorded = self._pid_file.read_text()
            process = psutil.Process(int(recorded.partition(" ")[0]))
            if _identity(process.pid) == recorded and _alive(process):
                return process
        return None

    def environment(self) -> dict[str, str]:
        """Returns the variables of its process."""
        found = {name: os.environ[name] for name in _INHERITED if name in os.environ}
        found["PATH"] = programs.search_path()
        for line in self.definition.get("also", "").splitlines():
            key, _, value = line.partition("=")
            if key == "EnvironmentFile":
                found.update(re.findall(r"^(\w+)=(.*)$", Path(value).read_text(), re.MULTILINE))
        return found


def _program_positions(words: Sequence[str]) -> list[int]:
    """Returns which words of a command name programs: the first, and any later one that a wrapper starts."""
    return [
        0,
        *(position for position, word in enumerate(words) if position and word.startswith("/usr/bin/")),
    ]


def family(process: psutil.Process | None) -> list[psutil.Process]:
    """Returns a process and its descendants; nothing if it is gone."""
    with suppress(psutil.NoSuchProcess):
        return [] if process is None else [process, *process.children(recursive=True)]
    return []


def signal_all(processes: Iterable[psutil.Process], what: signal.Signals) -> None:
    """Sends a signal to those that still exist."""
    for process in processes:
        with suppress(psutil.NoSuchProcess):
            process.send_signal(what)


def kill(processes: Sequence[psutil.Process]) -> None:
    """Kills processes and waits for their end."""
    signal_all(processes, signal.SIGKILL)
    wait_for_end(processes)


def wait_for_end(processes: Sequence[psutil.Process]) -> None:
    """Waits for at most a minute. `psutil.wait_procs` would also wait for zombies that nobody reaps."""
    wait_for(lambda: not any(map(_alive, processes)), _STOP_SECONDS, pause=0.05)


def _alive(process: psutil.Process) -> bool:
    with suppress(psutil.NoSuchProcess):
        if not process.is_running():
            return False
        if process.status() != psutil.STATUS_ZOMBIE or process.num_threads() > 1:
            return True
        with suppress(ChildProcessError):
            os.waitpid(process.pid, os.WNOHANG)
    return False


def _identity(pid: int) -> str:
    """The process id with its start time and the boot, as ids are reused."""
    started = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[19]
    return f"{pid} {started} {Path('/proc/sys/kernel/random/boot_id').read_text().strip()}"
