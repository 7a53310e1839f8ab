"""A stand-in for Docker and Compose that runs the real containers of a `Stack`, so that deploy.sh can operate them.

Only builds and tags are pretended: every tag means the images that the job has built. Grafana and Jaeger are absent.
"""

import json
import os
import shlex
import socketserver
import time
from itertools import pairwise
from pathlib import Path

from tests.server.containers.engine import Engine, Instance, RefusedError

CLIENT = r"""#!/usr/bin/env bash
call=$HOME/requests/$$
printf '%s\0' "$@" >"$call.arguments"
env -0 >"$call.environment"
exec 3<>"/dev/tcp/127.0.0.1/$ENGINE_PORT"
echo "$call" >&3
eval "$(cat <&3)"
exit 1
"""
"""The program `docker`. It runs the engine's answer, so that a container gets the caller's input and output."""

ABSENT = {"grafana", "jaeger"}
ONE_OFF = ("setup", "backup-folder")
HEALTHY_SECONDS = 30
"""Docker calls a container unhealthy after three checks, ten seconds apart."""


class Request(socketserver.StreamRequestHandler):
    def handle(self):
        call = self.rfile.readline().decode().strip()
        arguments = Path(f"{call}.arguments").read_text().split("\0")[:-1]
        lines = Path(f"{call}.environment").read_text().split("\0")[:-1]
        exported = dict(line.split("=", 1) for line in lines)
        try:
            answer = self.server.answer(arguments, exported, "") or ""
        except (AssertionError, RefusedError) as error:
            script = f"echo {shlex.quote(str(error))} >&2"
        else:
            if isinstance(answer, list):
                script = shlex.join(["exec", "env", f"PATH={os.environ['PATH']}", *answer])
            else:
                script = shlex.join(["printf", "%s", answer]) + "; exit 0"
        self.wfile.write(script.encode())


class StackEngine(Engine):
    def __init__(self, folder, stack):
        super().__init__(folder)
        self.RequestHandlerClass = Request
        self.stack = stack
        self.definitions = {}
        self.healthy_at = {}

    def running(self):
        return [name for name, process in self.stack.processes.items() if process.poll() is None]

    def _env_file(self):
        return {}  # Compose itself reads it.

    def _compose(self, words, variables, text):
        """Returns what Compose prints, or the command line of a container."""
        if words[0] == "build":
            return super()._compose(words, variables, text)
        given = variables | {"ZKP_IMAGE_TAG": "latest", "PATH": os.environ["PATH"]}
        if "preflight" in words:
            given["COMPOSE_PROFILES"] = "preflight"
        self.stack.resolve([self.folder / "checkout/docker-compose.production.yml"], given)
        resolved = self.stack.services
        # A container keeps the settings that it was created with.
        self.stack.services = resolved | self.definitions
        names = [word for word in words if word in resolved]
        if ABSENT.intersection(names):
            raise RefusedError("its image cannot be pulled")
        match words:
            case ["config", *options]:
                return "\n".join(resolved) if "--services" in options else None
            case ["ps", *options]:
                return self._list([name for name in self.running() if name in names or not names], options)
            case ["port", *_]:
                return "0.0.0.0:443\n"
            case ["up", *options]:
                return self._bring_up({name: resolved[name] for name in names}, options)
            case ["stop", *_]:
                self.stack.stop(*names)
                return None
            case ["logs", *_]:
                return (self.stack.folder / f"{names[0]}.log").read_text()[-20_000:]
            case ["exec", *_]:
                if names[0] not in self.running():
                    raise RefusedError(f"{names[0]} is not running")
                return self.stack.command(*words[words.index(names[0]) :])
            case ["run", *_]:
                position = words.index(names[0])
                self.stack.services[names[0]] = resolved[names[0]]
                return self._one_off(names[0], words[1:position], words[position + 1 :])
        raise RefusedError(f"The stand-in does not know: {words}")

    def _one_off(self, name, options, arguments):
        entry_point = ["tini", "-s", "--", "zkp-container"]
        volumes = []
        for option, value in pairwise(options):
            if option == "--entrypoint":
                entry_point = [value]
            elif option == "--volume":
                volumes.append(value.removesuffix(",z"))
        arguments = arguments or self.stack.services[name]["command"]
        return self.stack.command(name, *entry_point, *arguments, volumes=volumes)

    def _list(self, names, options):
        if "json" not in options:
            return "".join(f"{name}\n" for name in names)
        rows = [{"Service": name, "State": "running", "Health": self._health(name)} for name in names]
        return "".join(f"{json.dumps(row)}\n" for row in rows)

    def _health(self, name):
        if name in self.healthy_at and time.monotonic() < self.healthy_at[name] + HEALTHY_SECONDS:
            return "healthy"
        if self.stack.is_healthy(name):
            self.healthy_at[name] = time.monotonic()
            return "healthy"
        return "unhealthy" if name in self.healthy_at else "starting"

    def _bring_up(self, services, options):
        if "--no-deps" not in options:
            for name in ONE_OFF:
                self.stack.execute(name)
        for name, service in services.items():
            if name in self.running():
                is_current = "--no-recreate" in options or self.definitions[name] == service
                if is_current and "--force-recreate" not in options:
                    continue
                self.stack.stop(name)
            self.definitions[name] = self.stack.services[name] = service
            self.healthy_at.pop(name, None)
            given = {key: value for key, value in service["environment"].items() if value is not None}
            self.containers[name] = Instance(service["image"], given)
            self.stack.launch(name)
        if "--wait" in options:
            self.stack.start(*(name for name in services if self._health(name) != "healthy"))
