"""Generates the manifests in k8s/."""

from __future__ import annotations

from pathlib import PurePosixPath
from typing import Any, Final

from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.layout import Probe, Service

Manifest = dict[str, Any]

OPERATOR_SECRETS: Final = {
    "DB_PASSWORD": ("DATABASE_URL", "secrets", "database-url"),
    "JWT_SECRET": ("JWT_SECRET", "secrets", "jwt-secret"),
    "GRAFANA_ADMIN_PASSWORD": (layout.RENAMED["GRAFANA_ADMIN_PASSWORD"], "grafana", "admin-password"),
}
"""For each of the operator's secrets: the container's variable, and the group and key that fill it."""

_NAME: Final = "app.kubernetes.io/name"
_COMPONENT: Final = "app.kubernetes.io/component"
_DASK_MAP: Final = "zkp-ledger-dask"
"""While this config map exists, nodes that start use the Dask cluster."""
_NODE_PAUSE_SECONDS: Final = 35
"""A node outlives the start of its successor by so long, since nginx finds nodes by DNS, and CoreDNS caches for 30."""
_API_PORTS: Final = (443, 6443, 8443, 16443)
"""The API server's port in managed clusters, with kubeadm and k3s, in minikube, and in MicroK8s."""
_CONFINED: Final = {
    "allowPrivilegeEscalation": False,
    "readOnlyRootFilesystem": True,
    "capabilities": {"drop": ["ALL"]},
}


def files() -> dict[str, list[Manifest]]:
    """The manifests by file name. kubectl applies the files in alphabetical order, and skips the folders."""
    levels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
    namespace = {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {"name": layout.NAMESPACE, "labels": levels},
    }
    found = {
        "00-namespace.yaml": [namespace],
        "10-network-policies.yaml": _policies(),
        "20-setup.yaml": [*_setup(), *_permit()],
    }
    for service in layout.SERVICES:
        if not service.is_dask:
            found[f"30-{service.name}.yaml"] = [_service(service), _workload(service), *_budget(service)]
    found |= (
        _dask()
        | _restore()
        | {"update/preflight.yaml": [_preflight()], "update/check-data.yaml": _check_data()}
    )
    nodes = {"matchLabels": {_COMPONENT: "node"}}
    metrics = [{"name": "metrics", "port": layout.PRIMARY.ports["metrics"]}]
    every_node = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": nodes["matchLabels"]}
    found[f"30-{layout.ALL_NODES}.yaml"] = [
        _object("v1", "Service", layout.ALL_NODES, spec=every_node | {"ports": metrics}),
        # The nodes are equal, so one budget covers both deployments.
        _object(
            "policy/v1",
            "PodDisruptionBudget",
            layout.ALL_NODES,
            spec={"maxUnavailable": 1, "selector": nodes},
        ),
    ]
    # The service `nginx` is public, so it has no port for metrics.
    metrics = [{"name": "metrics", "port": layout.NGINX.ports["metrics"]}]
    every_nginx = every_node | {"selector": {_NAME: layout.NGINX.name}, "ports": metrics}
    found["30-nginx.yaml"].append(_object("v1", "Service", layout.ALL_NGINX, spec=every_nginx))
    return dict(sorted(found.items()))


def shipped_settings(text: str) -> Manifest:
    """The config map with the text of config/production.toml."""
    return _object("v1", "ConfigMap", "zkp-ledger-config", data={layout.SHIPPED_SETTINGS: text})


def _dask() -> dict[str, list[Manifest]]:
    scheduler, worker = layout.DASK_SCHEDULER, layout.DASK_WORKER
    one, many = _workload(scheduler), _workload(worker)
    one["spec"]["strategy"] = {"type": "Recreate"}  # two schedulers would divide the workers between them
    del many["spec"]["replicas"]  # or applying the file would overrule the autoscaler
    cpu = {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 50}}
    scaling = {
        "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": worker.name},
        "minReplicas": layout.DASK_WORKERS[0],
        "maxReplicas": layout.DASK_WORKERS[1],
        "metrics": [{"type": "Resource", "resource": cpu}],
        # Removing a worker restarts the proof that it is working on.
        "behavior": {"scaleDown": {"stabilizationWindowSeconds": 900}},
    }
    return {
        "dask/10-network-policies.yaml": [_policy_of(scheduler), _policy_of(worker)],
        "dask/20-setting.yaml": [
            _object("v1", "ConfigMap", _DASK_MAP, data={layout.DASK_SETTING: layout.DASK_ADDRESS})
        ],
        f"dask/30-{scheduler.name}.yaml": [_service(scheduler), one],
        f"dask/30-{worker.name}.yaml": [
            many,
            *_budget(worker),
            _object("autoscaling/v2", "HorizontalPodAutoscaler", worker.name, spec=scaling),
        ],
    }


def _preflight() -> Manifest:
    """A job that checks the settings which deploy.sh has put into a secret of their own."""
    candidate = "zkp-ledger-candidate"
    settings = {"secretName": candidate, "items": [{"key": "production.toml", "path": "production.toml"}]}
    certificate = {"secretName": "zkp-ledger-tls", "optional": True, "defaultMode": 0o440}
    volumes: dict[str, Manifest] = {
        "/tmp": {"name": "tmp", "emptyDir": {"medium": "Memory"}},
        str(layout.CONFIG): {"name": "config", "secret": settings},
        str(layout.PUBLIC): {"name": "public", "secret": certificate},
    }
    resources = ("256Mi", layout.PRIMARY.resources[1], "100m", "1000m")
    container = _container("preflight", layout.SERVICES_IMAGE, ("preflight",), resources) | {
        "env": [
            {"name": "ZKP_PLATFORM", "value": "kubernetes"},
            *_options(layout.CHECKED_VARIABLES, candidate),
        ],
        "volumeMounts": _mounts(volumes),
    }
    pod = _pod(layout.UID) | {
        "automountServiceAccountToken": False,
        "restartPolicy": "Never",
        # It shows that the nodes' image can be pulled too.
        "initContainers": [
            _container("node-image", layout.NODE_IMAGE, (), resources) | {"command": ["true"]}
        ],
        "containers": [container],
        "volumes": list(volumes.values()),
    }
    template = {"metadata": {"labels": {_NAME: "preflight"}}, "spec": pod}
    spec = {"backoffLimit": 0, "ttlSecondsAfterFinished": 600, "template": template}
    return _object("batch/v1", "Job", "preflight", spec=spec)


def _check_data() -> list[Manifest]:
    """A job with a node's settings. deploy.sh gives it the earlier image, and scripts/deploy/check_data.py."""
    name = "check-data"
    node = layout.PRIMARY
    volumes = _volumes(node) | {"/check": {"name": "script", "configMap": {"name": name}}}
    container = _container(name, node.image, (), ("256Mi", node.resources[1], "100m", "1000m")) | {
        "command": ["python", "/check/check_data.py"],
        "env": _environment(node),
        "volumeMounts": _mounts(volumes),
    }
    pod = _pod(node.uid) | {
        "automountServiceAccountToken": False,
        "restartPolicy": "Never",
        "containers": [container],
        "volumes": list(volumes.values()),
    }
    template = {"metadata": {"labels": {_NAME: name}}, "spec": pod}
    spec = {"backoffLimit": 0, "ttlSecondsAfterFinished": 600, "template": template}
    return [*_job_policies(name, layout.POSTGRES), _object("batch/v1", "Job", name, spec=spec)]


def _job_policies(job: str, *called: Service, internet: tuple[int, ...] = ()) -> list[Manifest]:
    """Lets a job connect to the main port of each service."""
    egress = [_ports(*internet)] if internet else []
    policies = []
    for service in called:
        egress.append({"to": [{"podSelector": _select(service.name)}], **_ports(service.port)})
        ingress = [{"from": [{"podSelector": _select(job)}], **_ports(service.port)}]
        policies.append(_policy(f"{service.name}-{job}", _select(service.name), ingress=ingress))
    return [_policy(job, _select(job), egress=egress), *policies]


def _restore() -> dict[str, list[Manifest]]:
    """One object a file where deploy.sh patches it: with the operator's options, and the claims to use."""
    source = "--restore-from=s3://$(S3_BUCKET)"
    claim = _claim(layout.DATA, layout.POSTGRES.volumes[layout.DATA])
    name = f"{layout.DATA.name}-{layout.POSTGRES.name}-0"
    data = {"persistentVolumeClaim": {"claimName": name}}
    return {
        "restore/network-policies.yaml": _job_policies(
            "restore", layout.ETCD, layout.POSTGRES, internet=layout.POSTGRES.internet
        ),
        # On a new cluster, the stateful set later takes over the claim of this name.
        "restore/claim.yaml": [_object("v1", "PersistentVolumeClaim", name, spec=claim["spec"])],
        "restore/read-server.yaml": [_database_job(("read-server", "--only-volume"), data)],
        "restore/check-backup.yaml": [_database_job(("check-backup", source), {"emptyDir": {}})],
        "restore/archive-wal.yaml": [_database_job(("archive-wal",), {"emptyDir": {}})],
        "restore/restore.yaml": [_database_job(("restore", source), data)],
        "restore/set-aside.yaml": [_database_job(("set-aside",), data)],
    }


def _database_job(command: tuple[str, ...], data: Manifest) -> Manifest:
    """A job with the settings and secrets of a database server, and `data` as its data volume."""
    service = layout.POSTGRES
    volumes = _volumes(service) | {str(layout.DATA): {"name": layout.DATA.name, **data}}
    member = {"name": "ZKP_MEMBER", "value": f"{service.name}-0"}
    # Small requests, so that it fits beside a running server.
    resources = ("256Mi", service.resources[1], "100m", service.resources[3])
    container = _container("restore", service.image, command, resources) | {
        "env": [member if entry["name"] == member["name"] else entry for entry in _environment(service)],
        "volumeMounts": _mounts(volumes),
    }
    pod = _pod(service.uid) | {
        "automountServiceAccountToken": False,
        "restartPolicy": "Never",
        "containers": [container],
        "volumes": list(volumes.values()),
    }
    # Suspended, so that applying the folder by mistake moves no data of a running server.
    spec = {
        "suspend": True,
        "backoffLimit": 0,
        "template": {"metadata": {"labels": {_NAME: "restore"}}, "spec": pod},
    }
    return _object("batch/v1", "Job", command[0], spec=spec)


def _claim(folder: PurePosixPath, size: str) -> Manifest:
    return {
        "metadata": {"name": folder.name},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}},
    }


def _object(version: str, kind: str, name: str, **body: Any) -> Manifest:
    return {
        "apiVersion": version,
        "kind": kind,
        "metadata": {"name": name, "namespace": layout.NAMESPACE},
        **body,
    }


def _select(name: str) -> Manifest:
    return {"matchLabels": {_NAME: name}}


def _replicas(service: Service) -> int:
    if service is layout.DASK_WORKER:
        return layout.DASK_WORKERS[0]
    return 2 if service is layout.NGINX else len(service.members) or 1


def _service(service: Service) -> Manifest:
    spec: Manifest = {"selector": {_NAME: service.name}}
    if service is layout.NGINX:
        # "Local" keeps the client's address, by which nginx limits requests.
        spec |= {"type": "LoadBalancer", "externalTrafficPolicy": "Local"}
        spec["ports"] = [{"name": "https", "port": 443, "targetPort": "https"}]
    else:
        if service.is_node or service.volumes:
            spec["clusterIP"] = "None"
        if service.volumes and service.members:
            spec["publishNotReadyAddresses"] = True  # members must find each other to become ready
        spec["ports"] = [{"name": name, "port": port} for name, port in service.ports.items()]
    return _object("v1", "Service", service.name, spec=spec)


def _budget(service: Service) -> list[Manifest]:
    if service.is_node or _replicas(service) == 1:
        return []
    spec = {"maxUnavailable": 1, "selector": _select(service.name)}
    return [_object("policy/v1", "PodDisruptionBudget", service.name, spec=spec)]


def _workload(service: Service) -> Manifest:
    labels = {_NAME: service.name} | ({_COMPONENT: "node"} if service.is_node else {})
    # deploy.sh puts a checksum of the settings here, so that a change replaces the pods.
    metadata = {"labels": labels, "annotations": {"zkp-ledger/revision": "none"}}
    spec: Manifest = {
        "selector": _select(service.name),
        "template": {"metadata": metadata, "spec": _service_pod(service)},
    }
    spec = {"replicas": _replicas(service), **spec}
    if service.is_node:
        spec["minReadySeconds"] = _NODE_PAUSE_SECONDS
    if not service.volumes:
        spec["strategy"] = {"rollingUpdate": {"maxUnavailable": 0, "maxSurge": 1}}
        return _object("apps/v1", "Deployment", service.name, spec=spec)
    claims = [_claim(folder, size) for folder, size in service.volumes.items()]
    spec |= {"serviceName": service.name, "podManagementPolicy": "Parallel", "volumeClaimTemplates": claims}
    return _object("apps/v1", "StatefulSet", service.name, spec=spec)


def _pod(uid: int) -> Manifest:
    context = {
        "runAsNonRoot": True,
        "runAsUser": uid,
        "runAsGroup": uid,
        "fsGroup": uid,
        "fsGroupChangePolicy": "OnRootMismatch",  # PostgreSQL refuses a data folder that its group can write
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    return {
        "securityContext": context,
        "enableServiceLinks": False,
        "imagePullSecrets": [{"name": "zkp-ledger-registry"}],
    }


def _container(name: str, image: str, command: tuple[str, ...], resources: tuple[str, ...]) -> Manifest:
    memory, most_memory, cpu, most_cpu = resources
    return {
        "name": name,
        "image": image,
        "imagePullPolicy": "IfNotPresent",
        **({"args": list(command)} if command else {}),
        "securityContext": _CONFINED,
        "resources": {
            "requests": {"memory": memory, "cpu": cpu},
            "limits": {"memory": most_memory, "cpu": most_cpu},
        },
    }


def _mounts(volumes: dict[str, Manifest]) -> list[Manifest]:
    return [
        {"name": volume["name"], "mountPath": path}
        | ({} if volume.keys() & {"emptyDir", "persistentVolumeClaim"} else {"readOnly": True})
        for path, volume in volumes.items()
    ]


def _service_pod(service: Service) -> Manifest:
    volumes = _volumes(service)
    mounts = _mounts(volumes)
    mounts += [{"name": folder.name, "mountPath": str(folder)} for folder in service.volumes]
    container = _container(service.name, service.image, service.command, service.resources) | {
        "env": _environment(service),
        "ports": [{"name": name, "containerPort": port} for name, port in service.ports.items()],
        "volumeMounts": mounts,
        "startupProbe": _probe(service.live) | {"failureThreshold": 60},
        "readinessProbe": _probe(service.ready),
        "livenessProbe": _probe(service.live) | {"failureThreshold": 6},
    }
    if service is layout.NGINX:  # keeps serving until the load balancer has dropped the pod
        container["lifecycle"] = {"preStop": {"exec": {"command": ["sleep", "10"]}}}
    has_token = service is layout.POSTGRES  # see `_permit`
    pod = _pod(service.uid) | {"automountServiceAccountToken": has_token, "terminationGracePeriodSeconds": 60}
    if _replicas(service) > 1 or service.is_node:
        peers = {"matchLabels": {_COMPONENT: "node"}} if service.is_node else _select(service.name)
        spread = {
            "maxSkew": 1,
            "topologyKey": "kubernetes.io/hostname",
            "whenUnsatisfiable": "ScheduleAnyway",
        }
        pod["topologySpreadConstraints"] = [spread | {"labelSelector": peers}]
    if service.name == "grafana":
        writer = _container("dashboards", layout.SERVICES_IMAGE, ("dashboards",), service.resources)
        authority = {"secretKeyRef": {"name": "zkp-ledger-prometheus", "key": "authority.pem"}}
        writer["env"] = [{"name": "ZKP_AUTHORITY", "valueFrom": authority}]
        pod["initContainers"] = [writer | {"volumeMounts": mounts[: len(volumes)]}]
    return pod | {"containers": [container], "volumes": list(volumes.values())}


def _volumes(service: Service) -> dict[str, Manifest]:
    def secret(name: str, group: str) -> Manifest:
        return {"name": name, "secret": {"secretName": f"zkp-ledger-{group}", "defaultMode": 0o440}}

    # In memory, because the rendered configuration holds secrets.
    found: dict[object, Manifest] = {"/tmp": {"name": "tmp", "emptyDir": {"medium": "Memory"}}}
    if service.certs:
        found[layout.CERTS] = secret("certs", service.certs)
    if service.uses_dask:
        found[layout.DASK_CERTS] = secret("dask", "dask")
    if service.is_ours and not service.is_dask:
        found[layout.CONFIG] = {
            "name": "config",
            "configMap": {"name": "zkp-ledger-config", "optional": True},
        }
    if service.is_node or service is layout.DASK_WORKER:
        found[layout.DATA] = {"name": "data", "emptyDir": {}}
    if service is layout.NGINX:
        found[layout.PUBLIC] = secret("public", "tls")
    if service is layout.POSTGRES:
        found["/dev/shm"] = {"name": "shm", "emptyDir": {"medium": "Memory", "sizeLimit": "256Mi"}}
    if service.name == "grafana":
        found[layout.PROVISIONING] = {"name": "provisioning", "emptyDir": {}}
    return {str(path): volume for path, volume in found.items()}


def _environment(service: Service) -> list[Manifest]:
    values = dict(service.environment)
    found: list[Manifest] = []
    if service.is_ours:
        values["ZKP_PLATFORM"] = "kubernetes"
    if service is layout.POSTGRES:
        # The kubelet's probes show no certificate. Requests that change anything still need one.
        values["PATRONI_RESTAPI_VERIFY_CLIENT"] = "optional"
    if service.is_node:
        values["ZKP_LEDGER_BIND_ADDRESS"] = f"0.0.0.0:{service.port}"
        setting = {"name": _DASK_MAP, "key": layout.DASK_SETTING, "optional": True}
        found.append({"name": layout.DASK_SETTING, "valueFrom": {"configMapKeyRef": setting}})
    if service.is_node or service.members:
        name = "ZKP_LEDGER_NODE_ID" if service.is_node else "ZKP_MEMBER"
        found.append({"name": name, "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}})
    for variable, group, key in (OPERATOR_SECRETS[each] for each in service.secrets):
        reference = {"name": f"zkp-ledger-{group}", "key": key}
        found.append({"name": variable, "valueFrom": {"secretKeyRef": reference}})
    return [
        *({"name": name, "value": value} for name, value in values.items()),
        *found,
        *_options(service.options),
    ]


def _options(names: tuple[str, ...], secret: str = "zkp-ledger-options") -> list[Manifest]:
    return [
        {
            "name": name,
            "valueFrom": {"secretKeyRef": {"name": secret, "key": name, "optional": True}},
        }
        for name in names
    ]


def _probe(probe: Probe) -> Manifest:
    if probe.path:
        scheme = {"scheme": "HTTPS"} if probe.tls else {}
        action: Manifest = {"httpGet": {"path": probe.path, "port": probe.port} | scheme}
    elif probe.command:
        action = {"exec": {"command": list(probe.command)}}
    else:
        action = {"tcpSocket": {"port": probe.port}}
    return action | {"periodSeconds": 5, "timeoutSeconds": 5}


def _setup() -> list[Manifest]:
    rbac, name = "rbac.authorization.k8s.io", "setup"
    secrets = [f"zkp-ledger-{group}" for group in (*layout.GROUPS, "secrets", "grafana")]
    rules = [
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["create"]},
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "patch"], "resourceNames": secrets},
    ]
    container = _container(name, layout.SERVICES_IMAGE, ("setup",), layout.VALKEY.resources)
    container["env"] = [{"name": "ZKP_PLATFORM", "value": "kubernetes"}, *_options(("ZKP_PUBLIC_NAME",))]
    pod = _pod(layout.UID) | {
        "serviceAccountName": name,
        "restartPolicy": "Never",
        "containers": [container],
    }
    refused = {"action": "FailJob", "onExitCodes": {"operator": "In", "values": [layout.EXIT_REFUSED]}}
    job = {
        "ttlSecondsAfterFinished": 600,
        "podFailurePolicy": {"rules": [refused]},
        "template": {"metadata": {"labels": {_NAME: name}}, "spec": pod},
    }
    return [
        _object("v1", "ServiceAccount", name),
        _object(f"{rbac}/v1", "Role", name, rules=rules),
        _object(
            f"{rbac}/v1",
            "RoleBinding",
            name,
            roleRef={"apiGroup": rbac, "kind": "Role", "name": name},
            subjects=[{"kind": "ServiceAccount", "name": name, "namespace": layout.NAMESPACE}],
        ),
        _object("batch/v1", "Job", name, spec=job),
    ]


def _permit() -> list[Manifest]:
    """Lets the first database server take the permit of a new signing key, and do nothing else with the API."""
    rbac, name = "rbac.authorization.k8s.io", layout.PERMIT
    rule = {
        "apiGroups": [""],
        "resources": ["secrets"],
        "verbs": ["get", "delete"],
        "resourceNames": [f"zkp-ledger-{name}"],
    }
    # The default account, because it may carry the operator's pull secrets. No other pod mounts its token.
    account = {"kind": "ServiceAccount", "name": "default", "namespace": layout.NAMESPACE}
    role = {"apiGroup": rbac, "kind": "Role", "name": name}
    return [
        _object(f"{rbac}/v1", "Role", name, rules=[rule]),
        _object(f"{rbac}/v1", "RoleBinding", name, roleRef=role, subjects=[account]),
    ]


def _policies() -> list[Manifest]:
    # To any address: many clusters run a DNS cache outside the pod network.
    dns = {"ports": [{"port": 53, "protocol": protocol} for protocol in ("UDP", "TCP")]}
    first_server = {"matchLabels": {"statefulset.kubernetes.io/pod-name": f"{layout.POSTGRES.name}-0"}}
    return [
        _policy("default-deny", {}),
        _policy("dns", {}, egress=[dns]),
        # Policies see the API server's own port, not its service's, and each distribution chooses another.
        _policy("setup", _select("setup"), egress=[{"ports": [{"protocol": "TCP"}]}]),
        _policy(layout.PERMIT, first_server, egress=[_ports(*_API_PORTS)]),
        *(_policy_of(service) for service in layout.SERVICES if not service.is_dask),
    ]


def _policy_of(service: Service) -> Manifest:
    def rule(direction: str, peer: Service, caller: Service, called: Service) -> Manifest:
        numbers = (called.ports[name] for name in caller.calls[called.name])
        return {direction: [{"podSelector": _select(peer.name)}], **_ports(*numbers)}

    ingress = [rule("from", each, each, service) for each in layout.SERVICES if service.name in each.calls]
    egress = [rule("to", each, service, each) for each in layout.SERVICES if each.name in service.calls]
    ingress += [_ports(service.port)] if service is layout.NGINX else []
    egress += [_ports(*service.internet)] if service.internet else []
    return _policy(service.name, _select(service.name), ingress=ingress, egress=egress)


def _policy(name: str, selector: Manifest, **rules: list[Manifest]) -> Manifest:
    spec = {"podSelector": selector, "policyTypes": ["Ingress", "Egress"]}
    given = {direction: each for direction, each in rules.items() if each}
    return _object("networking.k8s.io/v1", "NetworkPolicy", name, spec=spec | given)


def _ports(*numbers: int) -> Manifest:
    return {"ports": [{"port": number} for number in numbers]}
