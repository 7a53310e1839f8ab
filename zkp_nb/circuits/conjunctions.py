"""The conjunction of several claims as one statement, with one receipt."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cached_property
from itertools import chain
from typing import Annotated, ClassVar, Final

from pydantic import Field, JsonValue

from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.packing import Task
from zkp_nb.circuits.statement import ROLES, FormatVersion, Statement, parse, register
from zkp_nb.errors import StatementError

MAX_CLAIMS: Final = 32
"""The maximum number of claims in one statement."""


@register
class Conjunction(Statement):
    """Every one of the claims holds.

    Its datasets are those of its claims, each once, in order of first mention. Its tasks are those of its
    claims, in order, and are packed into programs as if one claim had them; each proof's transcript absorbs the
    whole statement, so a proof cannot be taken out of it and shown as another.

    Attributes:
        claims: the documents of two or more statements, none of which is a conjunction.
        publishes: the claims are plans, and the statement holds only with the values of all their outputs.
        shares_circuit: those plans have one circuit, in place of their own tasks.
    """

    kind: ClassVar[str] = "all"
    shape: ClassVar[tuple[int, int, int] | None] = None

    claims: Annotated[tuple[dict[str, JsonValue], ...], Field(min_length=2, max_length=MAX_CLAIMS)]
    publishes: bool = Field(default=False, exclude_if=lambda publishes: not publishes)
    shares_circuit: bool = Field(default=False, exclude_if=lambda shares: not shares)

    @cached_property
    def parts(self) -> tuple[Statement, ...]:
        """The claims.

        Raises:
            StatementError: one cannot be read, or the datasets named are not those of the claims.
        """
        parts = tuple(parse(document) for document in self.claims)
        if any(isinstance(part, Conjunction) for part in parts):
            raise StatementError("A statement of several claims cannot hold another one.")
        if roles(parts) != {role: getattr(self, role) for role in ROLES}:
            raise StatementError("A statement of several claims does not name the datasets of its claims.")
        if self.publishes and not self._are_independent_plans(parts):
            raise StatementError(
                "Only plans can be published together. Each needs an output of its own, which no other reads."
            )
        if self.shares_circuit and not self.publishes:
            raise StatementError("Only plans that are published together can share a circuit.")
        return parts

    def _are_independent_plans(self, parts: Sequence[Statement]) -> bool:
        return (
            all(part.kind == "plan" and part.binds_programs for part in parts)
            and len(self.outputs) == len(parts)
            and {*self.outputs}.isdisjoint((*self.inputs, *self.witnesses))
        )

    @property
    def format_version(self) -> FormatVersion:
        own: FormatVersion = 9 if self.shares_circuit else 8 if self.publishes else 1
        return max(own, super().format_version)

    @property
    def accepts_padding(self) -> bool:
        return self.shares_circuit

    def sentence(self, names: Mapping[str, str]) -> str:
        return " ".join(part.sentence(names) for part in self.parts)

    def tasks(self, builder: Builder) -> Sequence[Task]:
        if self.shares_circuit:
            from zkp_nb.circuits.plans.shared.statement import shared_tasks  # Other receipts need none of it.

            return shared_tasks(self, builder)
        return list(chain.from_iterable(part.tasks(builder) for part in self.parts))


def roles(statements: Sequence[Statement]) -> dict[str, tuple[str, ...]]:
    return {
        role: tuple(dict.fromkeys(chain.from_iterable(getattr(each, role) for each in statements)))
        for role in ROLES
    }
