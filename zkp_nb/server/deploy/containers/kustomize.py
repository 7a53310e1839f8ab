"""Generates the kustomizations of k8s/: the base, and components for one small machine and for three regions."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Final

import yaml

from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.kubernetes import Manifest

_RESOURCES: Final = "/spec/template/spec/containers/0/resources"
_STORAGE: Final = "/spec/resources/requests/storage"
_DATABASE_VOLUME: Final = "5Gi"
_POD: Final = "/spec/template/spec"
_REGION: Final = "topology.kubernetes.io/region"


def base(files: Iterable[str]) -> Manifest:
    """What `kubectl apply -f k8s/` applies, with the operator's config/production.toml."""
    return {
        "apiVersion": "kustomize.config.k8s.io/v1beta1",
        "kind": "Kustomization",
        "resources": sorted(name for name in files if "/" not in name),
        "components": ["../config"],
    }


def small() -> Manifest:
    """The same pods, for 4 cores, 8 GB of memory and 50 GB of disk. There is room for an update's further pod."""
    node = {
        f"{_RESOURCES}/requests": {"cpu": "200m", "memory": "512Mi"},
        f"{_RESOURCES}/limits/memory": "2Gi",
    }
    database = {
        "/metadata/labels": {"zkp-ledger/size": "small"},  # deploy.sh keeps the size that it finds here.
        f"{_RESOURCES}/requests": {"cpu": "100m", "memory": "512Mi"},
        _volume_size(0): _DATABASE_VOLUME,
        _volume_size(1): _DATABASE_VOLUME,
    }
    return {
        "apiVersion": "kustomize.config.k8s.io/v1alpha1",
        "kind": "Component",
        "patches": [
            _patch("Deployment", f"{layout.NODE_NAME}-.*", node),
            _patch("StatefulSet", layout.POSTGRES.name, database),
            _patch("PersistentVolumeClaim", "data-postgres-.*", {_STORAGE: _DATABASE_VOLUME}),
            _patch("StatefulSet", layout.ETCD.name, {_volume_size(0): "1Gi"}),
            _patch("StatefulSet", layout.PROMETHEUS.name, {_volume_size(0): "2Gi"}),
        ],
    }


def regions() -> Manifest:
    """One member of etcd and one database server in each of three regions, and nodes and nginx in all of them."""
    database = {
        f"{_POD}/affinity": _one_in_each_region(layout.POSTGRES),
        f"{_POD}/containers/0/env/-": {
            "name": layout.REGIONS_SETTING,
            "value": "3",
        },  # deploy.sh looks for it.
    }
    # A node's readiness takes tens of round trips to the database.
    node = _spread("component", "node") | {f"{_POD}/containers/0/readinessProbe/timeoutSeconds": 15}
    return {
        "apiVersion": "kustomize.config.k8s.io/v1alpha1",
        "kind": "Component",
        "patches": [
            _patch("StatefulSet", layout.POSTGRES.name, database),
            _patch("StatefulSet", layout.ETCD.name, {f"{_POD}/affinity": _one_in_each_region(layout.ETCD)}),
            _patch("Deployment", f"{layout.NODE_NAME}-.*", node),
            _patch(
                "Deployment", layout.NGINX.name, {"/spec/replicas": 3} | _spread("name", layout.NGINX.name)
            ),
        ],
    }


def _one_in_each_region(service: layout.Service) -> Manifest:
    """A pod stays pending rather than share a region. Machines without the label would escape that rule."""
    required = "requiredDuringSchedulingIgnoredDuringExecution"
    labelled = {"matchExpressions": [{"key": _REGION, "operator": "Exists"}]}
    apart = {
        "labelSelector": {"matchLabels": {"app.kubernetes.io/name": service.name}},
        "topologyKey": _REGION,
    }
    return {
        "nodeAffinity": {required: {"nodeSelectorTerms": [labelled]}},
        "podAntiAffinity": {required: [apart]},
    }


def _spread(label: str, value: str) -> dict[str, object]:
    """A region whose machines are lost is tainted and does not count, so its pods are replaced elsewhere."""
    constraint = {
        "maxSkew": 1,
        "topologyKey": _REGION,
        "whenUnsatisfiable": "DoNotSchedule",
        "nodeTaintsPolicy": "Honor",
        "labelSelector": {"matchLabels": {f"app.kubernetes.io/{label}": value}},
    }
    return {f"{_POD}/topologySpreadConstraints/-": constraint}


def _volume_size(position: int) -> str:
    return f"/spec/volumeClaimTemplates/{position}{_STORAGE}"


def _patch(kind: str, name: str, values: Mapping[str, object]) -> Manifest:
    operations = [{"op": "add", "path": path, "value": value} for path, value in values.items()]
    return {"target": {"kind": kind, "name": name}, "patch": yaml.safe_dump(operations)}
