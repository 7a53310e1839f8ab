"""Generates docker-compose.production.yml."""

from __future__ import annotations

from typing import Any, Final

from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.layout import Probe, Service

_IMAGES: Final = {layout.NODE_IMAGE: "node", layout.SERVICES_IMAGE: "services"}
_BACKUP_FOLDER: Final = f"${{ZKP_BACKUP_FOLDER:-./backups}}:{layout.BACKUPS}:z"
_NODE_MEMORY: Final = f"${{ZKP_NODE_MEMORY:-{layout.MEMORY_LIMIT_MB}m}}"
_MIRRORS: Final = ("PIP_INDEX_URL", "NPM_CONFIG_REGISTRY", "RUSTUP_DIST_SERVER", "CRATES_INDEX_URL")
_SETTINGS: Final = f"./config:{layout.CONFIG}:ro,z"


def document() -> dict[str, Any]:
    """The whole Compose file."""
    services = {"setup": _setup(), "backup-folder": _backup_folder(), "preflight": _preflight()}
    for service in layout.SERVICES:
        for index, (name, port) in enumerate(service.addresses("compose").items()):
            services[name] = _member(service, name, port, first=index == 0)
    mounted = {mount.partition(":")[0] for each in services.values() for mount in each.get("volumes", ())}
    volumes: dict[str, Any] = {name: {} for name in sorted(mounted) if not name.startswith((".", "$"))}
    networks = {"dask": {"internal": True}}
    return {"name": layout.NAMESPACE, "services": services, "networks": networks, "volumes": volumes}


def _confined(image: str, uid: int) -> dict[str, Any]:
    return {
        "image": image.replace(":latest", ":${ZKP_IMAGE_TAG:-latest}"),
        **({"pull_policy": "never"} if image in _IMAGES else {}),
        "user": f"{uid}:{uid}",
        "read_only": True,
        "cap_drop": ["ALL"],
        "security_opt": ["no-new-privileges:true"],
        "tmpfs": ["/tmp:mode=1777"],
        "logging": {"driver": "local"},
    }


def _built(image: str) -> dict[str, Any]:
    build = {
        "context": ".",
        "dockerfile": "Dockerfile.production",
        "target": _IMAGES[image],
        "args": ["BASE_IMAGE", "WHEEL", *_MIRRORS],
    }
    return {"build": build}


def _setup() -> dict[str, Any]:
    secrets = [f"secrets-{group}:{layout.SECRETS / group}" for group in layout.GROUPS]
    return {
        **_confined(layout.SERVICES_IMAGE, layout.UID),
        **_built(layout.SERVICES_IMAGE),
        "command": ["setup"],
        "network_mode": "none",
        "environment": {"ZKP_PLATFORM": "compose", "ZKP_PUBLIC_NAME": None, "BACKUP_PASSPHRASE": None},
        "volumes": [*secrets, f"grafana-provisioning:{layout.PROVISIONING}"],
    }


def _preflight() -> dict[str, Any]:
    return {
        **_confined(layout.SERVICES_IMAGE, layout.UID),
        "command": ["preflight"],
        "profiles": ["preflight"],  # so that only `compose run` starts it
        "network_mode": "none",
        "mem_limit": _NODE_MEMORY,
        "environment": {"ZKP_PLATFORM": "compose", **dict.fromkeys(layout.CHECKED_VARIABLES)},
        "volumes": [_SETTINGS, f"secrets-tls:{layout.PUBLIC}:ro"],
    }


def _backup_folder() -> dict[str, Any]:
    """Starts as root, which alone can hand over a folder that Docker has created, and then drops that user."""
    return {
        **_confined(layout.SERVICES_IMAGE, 0),
        "cap_add": ["CHOWN", "SETGID", "SETUID"],
        "command": ["backup-folder"],
        "network_mode": "none",
        "environment": {"ZKP_PLATFORM": "compose", "BACKUP_PASSPHRASE": None},
        "volumes": [_BACKUP_FOLDER, f"backups:{layout.BACKUP_VOLUME}:ro"],
    }


def _port(service: Service, number: int) -> str:
    """A port of the container, as Compose resolves it."""
    is_metrics = service.is_node and number == service.ports["metrics"]
    return f"${{{layout.METRICS_SETTING}:-{number}}}" if is_metrics else str(number)


def _member(service: Service, name: str, port: int, *, first: bool) -> dict[str, Any]:
    member = _confined(service.image, service.uid)
    if service is layout.PRIMARY:
        member |= _built(service.image)
    if service.command:
        member["command"] = list(service.command)
    member["environment"] = _environment(service, name, port)
    if mounts := _mounts(service, name):
        member["volumes"] = mounts
    if service.is_node:
        member |= {
            "mem_limit": _NODE_MEMORY,
            "networks": ["default", "dask"],
        }
    if service.is_dask:
        member |= _dask(service)
    if service is layout.POSTGRES:
        member["shm_size"] = "256m"
    if first and service.published:
        member["ports"] = [
            f"{host}:{_port(service, service.ports[named])}" for named, host in service.published.items()
        ]
    after = {"setup": {"condition": "service_completed_successfully"}}
    if service.is_node:
        after |= {each: {"condition": "service_healthy"} for each in layout.POSTGRES.members[:2]}
    if service is layout.POSTGRES:
        after["backup-folder"] = {"condition": "service_completed_successfully"}
    if service is layout.DASK_WORKER:
        after[layout.DASK_SCHEDULER.name] = {"condition": "service_healthy"}
    check = {"interval": "10s", "timeout": "5s", "retries": 3, "start_period": "300s"}
    return member | {
        "depends_on": after,
        "healthcheck": {"test": ["CMD", *_check(service, service.ready)], **check},
        "restart": "unless-stopped",
        "stop_grace_period": "60s",
    }


def _dask(service: Service) -> dict[str, Any]:
    _, memory, _, cpu = service.resources
    limit = memory.replace("Gi", "g")
    found = {
        "profiles": ["dask"],
        "networks": ["dask"],
        "cpus": int(cpu.removesuffix("m")) / 1000,
        "mem_limit": limit,
        "memswap_limit": limit,  # no swap, which would put rows on disk
    }
    if service is layout.DASK_WORKER:
        found["deploy"] = {"replicas": f"${{ZKP_DASK_WORKERS:-{layout.DASK_WORKERS[0]}}}"}
    return found


def _environment(service: Service, name: str, port: int) -> dict[str, str | None]:
    found: dict[str, str | None] = dict(service.environment)
    if service.is_ours:
        found |= {"ZKP_PLATFORM": "compose", "ZKP_REVISION": None}
    if service.is_node:
        found |= {"ZKP_LEDGER_NODE_ID": name, "ZKP_LEDGER_BIND_ADDRESS": f"0.0.0.0:{port}"}
        found[layout.DASK_SETTING] = f"${{{layout.DASK_SETTING}:-}}"
        found[layout.METRICS_SETTING] = None
    elif service.members:
        found["ZKP_MEMBER"] = name
    if service is layout.POSTGRES:
        found["PGPORT"] = str(port)
    for secret in service.secrets:
        found[layout.RENAMED.get(secret, secret)] = f"${{{secret}:?export {secret} first}}"
    return found | dict.fromkeys(service.options)  # without a value, Compose passes on what is exported


def _mounts(service: Service, name: str) -> list[str]:
    mounts = [f"secrets-{service.certs}:{layout.CERTS}:ro"] if service.certs else []
    for folder in service.volumes:
        # Whichever server is the primary continues the same backups.
        mounts.append(_BACKUP_FOLDER if folder == layout.BACKUPS else f"{name}:{folder}")
    if name == layout.POSTGRES.members[0]:
        mounts.append(f"secrets-{layout.PERMIT}:{layout.SECRETS / layout.PERMIT}")
    if service.is_node:
        mounts += [f"nodes:{layout.DATA}", f"members:{layout.MEMBERS}"]
    if service.uses_dask:
        mounts.append(f"secrets-dask:{layout.DASK_CERTS}:ro")
    if service is layout.DASK_WORKER:  # the public points of the trusted setup
        mounts.append(f"dask-cache:{layout.DATA}")
    if service is layout.NGINX:
        mounts.append(f"secrets-tls:{layout.PUBLIC}:ro")
    if service in (layout.NGINX, layout.PROMETHEUS):
        mounts.append(f"members:{layout.MEMBERS}:ro")
    if service.name == "grafana":
        mounts.append(f"grafana-provisioning:{layout.PROVISIONING}:ro")
    return [*mounts, _SETTINGS] if service.is_ours and not service.is_dask else mounts


def _check(service: Service, probe: Probe) -> list[str]:
    if probe.command:
        return list(probe.command)
    url = f"http://127.0.0.1:{probe.port}{probe.path}"
    if probe.path and not service.is_ours:
        return ["wget", "-q", "-O", "/dev/null", url]
    if service.is_node:  # read in the container, since one service may set a port of its own
        port = f"' + (os.getenv('{layout.METRICS_SETTING}') or '{probe.port}') + '"
        url = url.replace(str(probe.port), port)
    if probe.tls:
        trusted = f"ssl.create_default_context(cafile='{layout.CERTS}/authority.pem')"
        connection = f"h.HTTPSConnection('localhost', {probe.port}, timeout=4, context={trusted})"
        fetch = f"c = {connection}; c.request('GET', '{probe.path}'); assert c.getresponse().status == 200"
        return ["python", "-S", "-c", f"import ssl, http.client as h; {fetch}"]
    if probe.path:
        # No proxy handler: Docker may pass the host's proxy variables on.
        fetch = (
            f"import os, urllib.request as r; r.build_opener(r.ProxyHandler({{}})).open('{url}', timeout=4)"
        )
        return ["python", "-S", "-c", fetch]
    return ["bash", "-c", f": </dev/tcp/127.0.0.1/{probe.port}"]
