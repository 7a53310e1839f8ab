"""Renders the configuration of each service around the nodes, and says how to start it."""

from __future__ import annotations

import shutil
import signal
import subprocess
from pathlib import Path

import yaml

from zkp_nb.server.deploy import grafana
from zkp_nb.server.deploy.containers import layout, nodes
from zkp_nb.server.deploy.containers.context import Container, Start, log
from zkp_nb.server.deploy.topology import PORTS, Member


def etcd(container: Container) -> Start:
    """Prepares a member of etcd."""
    container.write_certificates("etcd")
    path = container.write("etcd.yml", container.configure(layout.ETCD).render("etcd.yml"))
    return Start([["etcd", f"--config-file={path}"]])


def valkey(container: Container) -> Start:
    """Prepares Valkey. One is enough: while it is down, each node counts requests on its own."""
    container.write_certificates("valkey")
    configuration = container.configure(layout.VALKEY)
    Path(configuration["state"], "valkey-server").mkdir(parents=True, exist_ok=True)
    return Start([["valkey-server", container.write("valkey.conf", configuration.render("valkey.conf"))]])


def nginx(container: Container) -> Start:
    """Prepares nginx, and reloads it when nodes come or go: Debian's nginx resolves names only when it starts."""
    me = Member("nginx", "nginx", {"public": layout.HTTPS})
    container.write_certificates("nginx")
    container.path("/tmp/nginx").mkdir(parents=True, exist_ok=True)
    # nginx needs one server. Until a node appears, this one refuses, and clients get status 502.
    known = [Member("none", "127.0.0.1", {"node": PORTS["node"]})]
    written: tuple[list[Member], str] | None = None

    def update() -> bool:
        nonlocal known, written
        known = nodes.discover(container) or known  # an outage of DNS must not empty the list
        folder = container.path(layout.PUBLIC)
        public = "\n".join((folder / name).read_text("utf-8") for name in ("tls.crt", "tls.key"))
        if written == (known, public):
            return False
        configuration = container.configure(
            layout.NGINX,
            me,
            *known,
            public_listen=layout.HTTPS,
            status_listen=layout.STATUS,
            nginx_workers=layout.NGINX_WORKERS,
        )
        container.write("nginx.conf", configuration.render("nginx.conf"))
        container.write("public.pem", public)
        written = known, public
        return True

    def reload(process: subprocess.Popen[bytes]) -> None:
        # Until nginx has written this file, the signal would end it.
        if container.path("/tmp/nginx/pid").exists() and update():
            log("info", f"reloading nginx with the nodes {', '.join(each.name for each in known)}")
            process.send_signal(signal.SIGHUP)

    update()
    command = ["nginx", "-e", "stderr", "-c", str(container.etc / "nginx.conf")]
    watched = (f"--nginx={layout.HTTPS}", f"--nginx-log={container.path('/tmp/nginx/errors.sock')}")
    exporter = container.exporter("nginx", layout.NGINX.ports["metrics"], *watched)
    return Start([command, exporter], repeat=reload, stop=signal.SIGQUIT)


def prometheus(container: Container) -> Start:
    """Prepares Prometheus, which discovers the nodes."""
    configuration = container.configure(
        layout.PROMETHEUS, alertmanagers=[f"alertmanager:{PORTS['alertmanager']}"]
    )
    container.write("alerts.yml", configuration.render("alerts.yml"))
    settings = yaml.safe_load(configuration.render("prometheus.yml"))
    jobs = {job["job_name"]: job for job in settings["scrape_configs"]}
    machines = jobs.pop("machine")  # containers have no node exporter
    backups = [f"{host}:{layout.BACKUP_METRICS}" for host in layout.POSTGRES.addresses(container.platform)]
    jobs["backup"] = machines | {"job_name": "backup", "static_configs": [{"targets": backups}]}
    for job, certified, everyone, port in (
        (jobs["ledger"], layout.NODE_NAME, layout.ALL_NODES, PORTS["metrics"]),
        (jobs["nginx"], layout.NGINX.name, layout.ALL_NGINX, layout.NGINX.ports["metrics"]),
    ):
        del job["static_configs"]
        job["tls_config"] = job["tls_config"] | {"server_name": certified}  # the targets are IP addresses
        if container.platform == "kubernetes":
            job["dns_sd_configs"] = [{"names": [everyone], "type": "A", "port": port}]
        elif job is jobs["ledger"]:
            job["file_sd_configs"] = [{"files": [str(nodes.announcement(container, "*"))]}]
        else:
            job["static_configs"] = [{"targets": [f"{certified}:{port}"]}]
    settings["alerting"]["alertmanagers"][0] |= {"scheme": "https", "tls_config": machines["tls_config"]}
    path = container.write("prometheus.yml", yaml.safe_dump(settings | {"scrape_configs": [*jobs.values()]}))
    data = container.path(layout.DATA)
    data.mkdir(parents=True, exist_ok=True)
    storage = [
        f"--storage.tsdb.path={data / 'prometheus'}",
        f"--storage.tsdb.retention.time={configuration['metrics_retention_days']}d",
        # A small volume may not hold so many days.
        f"--storage.tsdb.retention.size={shutil.disk_usage(data).total * 3 // 4}B",
    ]
    return Start([["prometheus", f"--config.file={path}", *storage, *_listen(container, layout.PROMETHEUS)]])


def _listen(container: Container, service: layout.Service) -> list[str]:
    """Returns the options for TLS. Browsers, Grafana and the kubelet show no certificate."""
    container.write_certificates(service.name)
    text = container.configure(service).render(
        "web.yml", item={"certificate": f"{service.name}.pem", "mutual": False}
    )
    return [f"--web.listen-address=:{service.port}", f"--web.config.file={container.write('web.yml', text)}"]


def alertmanager(container: Container) -> Start:
    """Prepares Alertmanager, which notifies Slack and PagerDuty if their variables are set."""
    receivers = {name.lower(): container.environment.get(name, "") for name in layout.ALERTMANAGER.options}
    text = container.configure(layout.ALERTMANAGER, **receivers).render("alertmanager.yml")
    command = [
        *("prometheus-alertmanager", f"--config.file={container.write('alertmanager.yml', text)}"),
        f"--storage.path={container.path(layout.DATA / 'alertmanager')}",
        *(*_listen(container, layout.ALERTMANAGER), "--cluster.listen-address="),
    ]
    return Start([command])


def write_dashboards(container: Container, authority: str) -> None:
    """Writes Grafana's data sources and dashboards, readable by its own user."""
    files = grafana.files(
        f"https://prometheus:{layout.PROMETHEUS.port}",
        folder=str(layout.PROVISIONING),
        jaeger_url=f"https://jaeger:{layout.JAEGER}",
        authority=authority,
    )
    for name, text in files.items():
        path = container.path(layout.PROVISIONING / name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, "utf-8")
