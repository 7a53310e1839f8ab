"""Runs the services of the Compose file from their images with buildah, where there is no container engine.

Commands, environment, user, mounts and health checks are what `docker-compose config` resolves. Each container has
a network namespace on a bridge, so names and ports are the real ones. `.ci/jobs/containers` isolates all of it.
"""

import contextlib
import json
import os
import subprocess
import time
from pathlib import Path

import psutil

NETWORK = "10.213.0"
CAPABILITIES = {
    *("AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE"),
    *("NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"),
}
"""Those that a container has by default."""


def run(*command, **options):
    done = subprocess.run([*map(str, command)], capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{command[-6:]}: {done.stdout}{done.stderr}"
    return done.stdout


def until(condition, what, seconds=400):
    end = time.monotonic() + seconds
    while not (found := condition()):
        assert time.monotonic() < end, f"timed out: {what}"
        time.sleep(2)
    return found


class Stack:
    def __init__(self, images: Path, folder: Path):
        self.buildah = ["buildah", "--root", images / "storage", "--runroot", images / "run"]
        self.folder, self.hosts = folder, folder / "hosts"
        self.services, self.processes, self.addresses, self.images = {}, {}, {}, {}
        self.hosts.write_text("127.0.0.1 localhost\n")
        run("ip", "link", "add", "stack", "type", "bridge")
        run("ip", "address", "add", f"{NETWORK}.1/24", "dev", "stack")
        run("ip", "link", "set", "stack", "up")

    def resolve(self, files, environment):
        options = [part for file in files for part in ("-f", file)]
        resolved = run("docker-compose", *options, "config", "--format", "json", env=environment)
        # The output is a Compose file again, in which $ is doubled.
        self.services = json.loads(resolved.replace("$$", "$"))["services"]
        for name in self.services:
            if name not in self.addresses:
                self._connect(name)

    def _connect(self, name):
        number = len(self.addresses) + 2
        self.addresses[name] = f"{NETWORK}.{number}"
        space = self._space(name)
        run("ip", "netns", "add", space)
        run("ip", "link", "add", f"v{number}", "type", "veth", "peer", "name", "eth0", "netns", space)
        run("ip", "link", "set", f"v{number}", "master", "stack", "up")
        run("ip", "-n", space, "address", "add", f"{self.addresses[name]}/24", "dev", "eth0")
        for link in ("eth0", "lo"):
            run("ip", "-n", space, "link", "set", link, "up")
        with self.hosts.open("a") as hosts:
            hosts.write(f"{self.addresses[name]} {name}\n")

    def _space(self, name):
        return f"zkp-{self.folder.stat().st_ino}-{name}"

    def _image(self, name):
        """A working container, its root folder and its entry point. Nothing writes to it, so services share it."""
        if name not in self.images:
            container = run(*self.buildah, "from", "--pull-never", f"localhost/{name}").strip()
            config = json.loads(run(*self.buildah, "inspect", container))["OCIv1"]["config"]
            self.images[name] = container, Path(run(*self.buildah, "mount", container).strip()), config
        return self.images[name]

    def volume(self, name):
        return self.folder / "volumes" / name

    def command(self, name, *arguments, volumes=()):
        service = self.services[name]
        container, root, config = self._image(service["image"])
        temporary = self.folder / "tmp" / name
        temporary.mkdir(parents=True, exist_ok=True)
        temporary.chmod(0o1777)
        mounts = [f"{self.hosts}:/etc/hosts:ro", f"{temporary}:/tmp", *volumes]
        for mount in service["volumes"]:
            source = Path(mount["source"]) if mount["type"] == "bind" else self.volume(mount["source"])
            if mount["type"] == "bind":  # Docker creates a missing folder for root
                source.mkdir(exist_ok=True)
            elif not source.exists():  # as in Docker, a new volume gets the owner of its mount point
                source.mkdir(parents=True)
                owner = (root / mount["target"].lstrip("/")).stat()
                os.chown(source, owner.st_uid, owner.st_gid)
            mounts.append(f"{source}:{mount['target']}" + (":ro" if mount.get("read_only") else ""))
        if kept := service.get("cap_add"):  # with --cap-drop=ALL, buildah ignores --cap-add
            rights = [
                f"--user={service['user']}",
                *(f"--cap-drop=CAP_{cap}" for cap in CAPABILITIES - set(kept)),
            ]
        else:
            assert config["User"] == service["user"]
            rights = [f"--cap-drop={cap}" for cap in service["cap_drop"]]
        return [
            *("ip", "netns", "exec", self._space(name), *map(str, self.buildah), "run", "--isolation=chroot"),
            *("--no-hosts", f"--hostname={name}", *rights),
            *(f"--volume={mount}" for mount in mounts),
            *(f"--env={key}={value}" for key, value in service["environment"].items() if value is not None),
            *(container, "--", *(arguments or (*config["Entrypoint"], *service["command"]))),
        ]

    def execute(self, name, *arguments, volumes=(), **options):
        return run(*self.command(name, *arguments, volumes=volumes), **options)

    def launch(self, *names):
        """Starts containers, and does not wait for them."""
        for name in names:
            with (self.folder / f"{name}.log").open("a") as log:
                self.processes[name] = subprocess.Popen(
                    self.command(name), stdin=subprocess.DEVNULL, stdout=log, stderr=log
                )

    def start(self, *names):
        self.launch(*(name for name in names if name not in self.processes))
        for name in names:
            until(lambda name=name: self.is_healthy(name), f"{name} is not healthy; see {self.folder}")

    def is_healthy(self, name):
        assert name in self.processes, f"{name} was killed"
        assert self.processes[name].poll() is None, (self.folder / f"{name}.log").read_text()[-4000:]
        _, *check = self.services[name]["healthcheck"]["test"]
        return subprocess.run(self.command(name, *check), capture_output=True).returncode == 0

    def _inside(self, name):
        """The container's processes, including PostgreSQL, which detaches itself from Patroni."""
        found = []
        for pid in run("ip", "netns", "pids", self._space(name)).split():
            with contextlib.suppress(psutil.NoSuchProcess):
                found.append(psutil.Process(int(pid)))
        return found

    def stop(self, *names):
        """Stops containers as `docker stop` does, and returns their exit codes."""
        for name in names:
            for each in self._inside(name):
                with contextlib.suppress(psutil.NoSuchProcess):
                    if each.name() == "tini":
                        each.terminate()
        return [self.processes.pop(name).wait(200) for name in names]

    def kill(self, *names):
        for name in names:
            while inside := self._inside(name):
                for each in inside:
                    with contextlib.suppress(psutil.NoSuchProcess):
                        each.kill()
            self.processes.pop(name).wait(60)

    def written_to_images(self):
        """Files that the containers' user created outside the volumes, which a read-only root would refuse."""
        return [
            path
            for _, root, _ in self.images.values()
            for path in run("find", root, "-xdev", "-type", "f", "-uid", "1001").split()
        ]

    def close(self):
        self.kill(*self.processes)
        for container, _, _ in self.images.values():
            run(*self.buildah, "rm", container)
        for name in self.addresses:
            run("ip", "netns", "delete", self._space(name))
        run("ip", "link", "delete", "stack")
