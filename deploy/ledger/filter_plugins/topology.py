"""Gives the playbook the package's topology model."""

from __future__ import annotations

import runpy
from collections.abc import Mapping
from pathlib import Path
from typing import Any

# Loaded by path: the machine that runs the playbook need not have zkp_nb installed.
MODEL = runpy.run_path(str(Path(__file__).resolve().parents[3] / "zkp_nb/server/deploy/topology.py"))


def endpoints(groups: Mapping[str, Any], hostvars: Mapping[str, Any], ports: Mapping[str, int]) -> Any:
    """Returns `Topology.endpoints()` for an inventory."""
    return _topology(groups, hostvars, ports).endpoints()


def region_problems(groups: Mapping[str, Any], hostvars: Mapping[str, Any]) -> Any:
    """Returns `Topology.region_problems()` for an inventory."""
    return _topology(groups, hostvars, {}).region_problems()


def _topology(groups: Mapping[str, Any], hostvars: Mapping[str, Any], ports: Mapping[str, int]) -> Any:
    ledger, monitoring = (
        {name: hostvars[name]["address"] for name in groups.get(group, [])}
        for group in ("ledger", "monitoring")
    )
    weights = {name: hostvars[name].get("weight", 1) for name in ledger}
    regions = {name: str(hostvars[name].get("ledger_region") or "") for name in ledger}
    return MODEL["Topology"].of_machines(ledger, monitoring, ports, weights, regions)


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Any]:
        """Returns the filters by name."""
        return {
            "ledger_endpoints": endpoints,
            "ledger_region_problems": region_problems,
            "ledger_constant": lambda name: dict(MODEL[name]),
        }
