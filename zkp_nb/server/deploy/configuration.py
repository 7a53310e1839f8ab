"""Renders a member's configuration files from `defaults.yml` and `templates/`, as the playbook does."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

import jinja2
import yaml
from jinja2.runtime import Context
from jinja2.utils import missing

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.topology import PORTS, PROBES, Topology

TEMPLATES = Path(__file__).with_name("templates")
_ONE_EXPRESSION = re.compile(r"\{\{((?:(?!\}\}).)*)\}\}", re.DOTALL)


@cache
def defaults() -> Mapping[str, Any]:
    """Returns the variables of `defaults.yml`, with their expressions not evaluated."""
    return dict(yaml.safe_load(Path(__file__).with_name("defaults.yml").read_text(encoding="utf-8")))


class Configuration:
    """The settings and files of one member.

    `variables` are what an Ansible inventory and its vault would hold. They replace those of `defaults.yml` and are
    taken literally. Only the secrets that a rendered file uses have to be among them.

    >>> topology = Topology.of_machines({"a": "10.0.0.1", "b": "10.0.0.2", "c": "10.0.0.3"})
    >>> Configuration(topology, "b", {"etc": "/config"}).render("etcd.yml").splitlines()[0]
    'name: b'
    """

    def __init__(self, topology: Topology, member: str, variables: Mapping[str, Any] | None = None) -> None:
        me = topology.member(member)
        self._values: dict[str, Any] = {
            "inventory_hostname": me.name, "address": me.host, "ports": {**PORTS, **me.ports},
            "endpoints": topology.endpoints(), "probes": PROBES, **(variables or {}),
        }  # fmt: skip
        configuration = self

        class Variables(Context):
            """Evaluates a default only when a template uses it, as Ansible does."""

            def resolve_or_missing(self, key: str) -> Any:
                found = super().resolve_or_missing(key)
                return configuration[key] if found is missing and key in configuration else found

        self._jinja = jinja2.Environment(
            loader=jinja2.FileSystemLoader(TEMPLATES),
            undefined=jinja2.StrictUndefined,
            trim_blocks=True,
        )
        self._jinja.context_class = Variables
        self._jinja.filters["to_json"] = _to_json

    def __contains__(self, name: str) -> bool:
        return name in self._values or name in defaults()

    def __getitem__(self, name: str) -> Any:
        """Returns the value of a variable, such as `services` or `backups`."""
        if name not in self._values:
            self._values[name] = self._evaluate(defaults()[name])
        return self._values[name]

    def render(self, name: str, **more: Any) -> str:
        """Returns the text of `templates/NAME.j2`, with `more` as further variables."""
        try:
            text = self._jinja.get_template(f"{name}.j2").render(more)
        except jinja2.UndefinedError as error:
            raise ZkpError(f"{name} needs a setting that was not given: {error.message}.") from None
        return text.removesuffix("\n") + "\n"

    def files(self, group: str) -> dict[Path, str]:
        """Returns the files that a list in `defaults.yml` names, such as `files` or `backup_files`, by path."""
        return {
            Path(each.get("folder", self["etc"]), each["name"]): self.render(
                each.get("from", each["name"]), item=each
            )
            for each in self[group]
        }

    def _evaluate(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {key: self._evaluate(each) for key, each in value.items()}
        if isinstance(value, list):
            return [self._evaluate(each) for each in value]
        if not isinstance(value, str) or "{" not in value:
            return value
        if expression := _ONE_EXPRESSION.fullmatch(value):  # keeps its type
            return self._jinja.compile_expression(expression[1], undefined_to_none=False)()
        return self._jinja.from_string(value).render()


def _to_json(value: object) -> str:
    """Ansible's filter. `str` raises the usual error for an undefined variable."""
    return json.dumps(value, default=str)
