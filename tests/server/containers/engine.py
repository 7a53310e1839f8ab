"""A stand-in for Docker and Compose, which keeps the state of images and containers.

It behaves as a real engine was seen to: a container that crashes at its start alternates between `running` and
`restarting`, `ps --status running` omits it during a pause, and `up --wait` fails at once. The check of the settings
and the choice of an update's steps are the image's real code.
"""

import contextlib
import io
import json
import re
import socketserver
from dataclasses import dataclass
from pathlib import Path
from unittest.mock import patch

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.containers import compose, layout, preflight
from zkp_nb.server.deploy.containers.__main__ import run
from zkp_nb.server.deploy.containers.context import Container

SERVICES = {name: spec for name, spec in compose.document()["services"].items() if "profiles" not in spec}
LASTING = [name for name, spec in SERVICES.items() if "restart" in spec]
NODES = [name for name in LASTING if name.startswith("zkp-ledger-")]

CLIENT = r"""#!/usr/bin/env bash
call=$HOME/requests/$$
printf '%s\0' "$@" >"$call.arguments"
env -0 >"$call.environment"
if [[ $* =~ next-step|import-|--entrypoint ]]; then cat; fi >"$call.input"
exec 3<>"/dev/tcp/127.0.0.1/$ENGINE_PORT"
echo "$call" >&3
read -r status <&3
if [ "$status" = 0 ]; then cat <&3; else cat <&3 >&2; fi
exit "$status"
"""
"""The program `docker`. Starting Python for each call would take too long."""


class RefusedError(Exception):
    pass


@dataclass
class Instance:
    image: str
    variables: dict
    is_crashing: bool = False


class Request(socketserver.StreamRequestHandler):
    def handle(self):
        call = self.rfile.readline().decode().strip()
        arguments = Path(f"{call}.arguments").read_text().split("\0")[:-1]
        exported = dict(
            line.split("=", 1) for line in Path(f"{call}.environment").read_text().split("\0")[:-1]
        )
        try:
            answer = f"0\n{self.server.answer(arguments, exported, Path(f'{call}.input').read_text()) or ''}"
        except (RefusedError, ZkpError) as error:
            answer = f"{exported.get('CODE', 1)}\n{error}\n"
        self.wfile.write(answer.encode())


class Engine(socketserver.TCPServer):
    """A test steers it with variables: SOURCE names what a build gives, and a call that contains FAILS fails."""

    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), Request)
        self.folder = folder
        self.images = {}
        self.containers = {}
        self.replaced = []
        self.is_pausing = True
        self.primaries = [layout.POSTGRES.members[0]]
        self.trials = {}
        self.root = folder / "root"
        (folder / "requests").mkdir()
        home = Container({}, self.root).path(layout.HOME)
        home.mkdir(parents=True)
        (home / "config").symlink_to(folder / "checkout/config")

    def start_by_hand(self, variables, names=LASTING):
        self.images |= dict.fromkeys((layout.NODE_IMAGE, layout.SERVICES_IMAGE), "by hand")
        self._up(names, [], variables)

    def healthy(self, names=LASTING):
        return [name for name in names if name in self.containers and not self.containers[name].is_crashing]

    def answer(self, arguments, exported, text):
        words = arguments[arguments.index("-f") + 2 :] if "-f" in arguments else arguments
        with (self.folder / "calls").open("a") as calls:
            print(*words, file=calls)
        if exported.get("FAILS") and re.search(exported["FAILS"], " ".join(arguments)):
            raise RefusedError("it fails")
        if "-f" in arguments:
            return self._compose(words, self._env_file() | exported, text)
        match words:
            case ["compose", "version", *_]:
                return "2.30.0\n"
            case ["tag", source, target]:
                self.images[target] = self._image(source)
            case ["image", "inspect", *rest]:
                ids = [self._image(name) for name in rest if ":" in name]
                # After a "#" comes an attestation, which changes the id but not the content.
                return "".join(
                    f"{image if '{{.Id}}' in rest else image.partition('#')[0]}\n" for image in ids
                )
            case ["inspect", _, _, *names]:
                pairs = (pair for name in names for pair in self.containers[name].variables.items())
                return "".join(f"{key}={value}\n" for key, value in pairs)
        return None

    def _env_file(self):
        path = self.folder / "checkout/.env"
        return dict(re.findall(r"^(\w+)=(.*)", path.read_text(), re.MULTILINE)) if path.exists() else {}

    def _image(self, name):
        if name not in self.images:
            raise RefusedError(f"No such image: {name}")
        return self.images[name]

    def _tagged(self, service, variables):
        return SERVICES[service]["image"].replace(
            "${ZKP_IMAGE_TAG:-latest}", variables.get("ZKP_IMAGE_TAG", "latest")
        )

    def _compose(self, words, variables, text):
        if not all(map(variables.get, ("DB_PASSWORD", "JWT_SECRET", "GRAFANA_ADMIN_PASSWORD"))):
            raise RefusedError("a required variable is missing a value")
        names = [word for word in words if word in SERVICES]
        match words:
            case ["config", "--services"]:
                return "\n".join(SERVICES)
            case ["build", *_]:
                self.images |= {
                    self._tagged(name, variables): variables.get("SOURCE", "good") for name in names
                }
            case ["ps", *options]:
                return self._list([name for name in names or LASTING if name in self.containers], options)
            case ["port", *_]:
                return f"0.0.0.0:{variables.get('PUBLISHED', 443)}\n"
            case ["up", *options]:
                self._up(names or LASTING, options, variables)
            case ["stop" | "down", *_]:
                for name in names or LASTING:
                    self.containers.pop(name, None)
            case ["logs", *_]:
                lines = ["its own error", *['{"level":"info","msg":"request"}'] * 50]
                return "".join(
                    f"{name} | {line}\n" for name in names if not self.healthy([name]) for line in lines
                )
            case ["exec", _, name, *command]:
                if not self.healthy([name]):
                    raise RefusedError(f"{name} is not running")
                if "dsn" in command:
                    return f"host={self.primaries[-1]} port=5432\n"
                return variables.get("LOG_STATE", "open") if "log-state" in command else f"ran on {name}\n"
            case ["run", *_, "preflight"]:
                return self._check_settings(variables)
            case ["run", *_]:
                self._image(self._tagged(names[0], variables))
                return self._run(words[words.index(names[0]) :], variables, text)
        return None

    def _check_settings(self, variables):
        given = {name: variables.get(name, "") for name in layout.CHECKED_VARIABLES}
        with preflight.scratch_container(Container(given, self.root)) as scratch:
            return "".join(f"Warning: {warning}\n" for warning in preflight.check_settings(scratch))

    def _run(self, words, variables, text):
        match words:
            case ["setup", "import-secrets"]:
                return text
            case ["setup", "export-secrets"]:
                return "the signing key"
            case [name, "database-state"]:
                states = variables.get("STATES", "standby standby standby").split()
                return states[layout.POSTGRES.members.index(name)]
            case [name, "read-server"]:
                entries = variables.get("SURVIVORS", "- - -").split()[layout.POSTGRES.members.index(name)]
                lock = "It holds the leader lock.\n" if variables.get("LEADER") == name else ""
                return "" if entries == "-" else f"Published: {entries} aG9tZQ== dGVhbQ==\n{lock}"
            case [name, "needs-restore"]:
                return "yes" if re.search(variables.get("EMPTY", "^$"), f"{name} ") else "no"
            case [_, "check-backup", *_, source]:
                trial = self.trials.get(source.partition("=")[2], (1, 1))
                if trial is None:
                    raise RefusedError("it is stale")
                return "Restorable: {} entries on timeline {}; a remark.\n".format(*trial)
            case [name, "-", *_]:
                return f"checked in {self._image(self._tagged(name, variables))} with {variables['DB_PASSWORD']}\n"
            case ["setup", "next-step", *_]:
                with (
                    patch("sys.stdin", io.StringIO(text)),
                    contextlib.redirect_stdout(io.StringIO()) as output,
                ):
                    run(Container({}, self.root), words[1:])
                return output.getvalue()
        return None

    def _list(self, names, options):
        crashing = {"State": "restarting", "Health": ""} if self.is_pausing else {"Health": "starting"}
        rows = [
            {"Service": name, "State": "running", "Health": "healthy"}
            | ({} if self.healthy([name]) else crashing)
            for name in names
        ]
        rows = [row for row in rows if "--status" not in options or row["State"] == "running"]
        return "".join(f"{json.dumps(row) if 'json' in options else row['Service']}\n" for row in rows)

    def _up(self, names, options, variables):
        """The nodes of an image that was built from the source "broken" crash."""
        sources = {inside: outside for outside, inside in layout.RENAMED.items()}
        for name in names:
            image = self.images.get(self._tagged(name, variables), "pulled")
            own = {key: variables.get(sources.get(key, key), "") for key in SERVICES[name]["environment"]}
            old = self.containers.get(name)
            is_current = old and ("--no-recreate" in options or (old.image, old.variables) == (image, own))
            if not is_current or "--force-recreate" in options:
                self.containers[name] = Instance(image, own, image == "broken" and name in NODES)
                self.replaced.append(name)
                if old and name == self.primaries[-1]:
                    servers = layout.POSTGRES.members
                    self.primaries.append(servers[(servers.index(name) + 1) % len(servers)])
        for name in names:
            lacks_majority = name in layout.ETCD.members and len(self.healthy(layout.ETCD.members)) < 2
            if "--wait" in options and (lacks_majority or not self.healthy([name])):
                raise RefusedError(f"container {name} is unhealthy")
