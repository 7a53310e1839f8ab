"""Runs a Job of the Kubernetes manifests as a process, with the arguments, variables and volumes that it names."""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from pathlib import Path

from zkp_nb.server.deploy.containers import kubernetes

# The image's entry point, with the container's file system below a folder.
_ENTRY_POINT = """
import os, pathlib, sys
from zkp_nb.server.deploy.containers.__main__ import Container, run
sys.exit(run(Container(dict(os.environ), pathlib.Path(sys.argv[1])), sys.argv[2:]))
"""


def prepare(
    file: str, root: Path, objects: Mapping[str, Mapping[str, str]], claims: Mapping[str, Path]
) -> tuple[list[str], dict[str, str]]:
    """Mounts the Job's volumes below `root`, and returns its command and its variables.

    Args:
        file: the Job's file below `k8s/`.
        root: a new folder.
        objects: the content of each Secret and ConfigMap, by name.
        claims: the folder of each PersistentVolumeClaim, by name.
    """
    pod = kubernetes.files()[file][0]["spec"]["template"]["spec"]
    [container], volumes = pod["containers"], {volume["name"]: volume for volume in pod["volumes"]}
    for mount in container["volumeMounts"]:
        volume, path = volumes[mount["name"]], root / mount["mountPath"].lstrip("/")
        path.parent.mkdir(parents=True, exist_ok=True)
        if "persistentVolumeClaim" in volume:
            path.symlink_to(claims[volume["persistentVolumeClaim"]["claimName"]])
            continue
        path.mkdir(mode=0o700)
        if "emptyDir" not in volume:
            source = volume["secret"]["secretName"] if "secret" in volume else volume["configMap"]["name"]
            for name, text in objects[source].items():
                (path / name).write_text(text)
    variables = {}
    for variable in container["env"]:
        if "value" in variable:
            variables[variable["name"]] = variable["value"]
            continue
        reference = variable["valueFrom"]["secretKeyRef"]
        secret = objects[reference["name"]]
        if reference["key"] in secret or not reference.get("optional"):
            variables[variable["name"]] = secret[reference["key"]]
    arguments = [
        re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], word) for word in container["args"]
    ]
    return [sys.executable, "-c", _ENTRY_POINT, str(root), *arguments], variables
