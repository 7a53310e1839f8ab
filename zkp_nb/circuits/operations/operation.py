"""The base class of operations.

An operation has no circuit. It is a function from its parameters and the records of its tables to a plan.
"""

from __future__ import annotations

from collections.abc import Collection, Container, Iterable, Sequence
from importlib import import_module
from typing import ClassVar, TypeVar

from zkp_nb.circuits.kinds import OPERATION_MODULE_OF
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import DocumentModel, FormatVersion, KeysOf
from zkp_nb.circuits.traits import Nulls, RowOrder
from zkp_nb.formats.plan.operators import Plan


class Operation(DocumentModel):
    """The parameters of a step with one output. The class attributes and the last two methods are as in `Statement`."""

    kind: ClassVar[str]
    input_counts: ClassVar[Container[int]] = (1,)
    strength: ClassVar[int] = 10
    row_order: ClassVar[RowOrder] = RowOrder.OPEN
    null_rule: ClassVar[Nulls | None] = None
    commutes_with_rounding: ClassVar[bool] = False
    result_fields: ClassVar[tuple[str, ...]] = ()
    format_version: ClassVar[FormatVersion] = 1

    def plan(self, inputs: Sequence[Source], output: Source) -> Plan:
        """The plan whose result the output must be. It scans the inputs in their order, by the names of `table_name`.

        The prover chooses the record of the output. So the plan may depend on it only as far as the sentence allows.

        Raises:
            StatementError: the parameters do not fit the records.
        """
        raise NotImplementedError

    def sentence(self, inputs: Sequence[str], output: str) -> str:
        """What the plan proves in plain English, given the tables' names as they are printed."""
        raise NotImplementedError

    def tie_sentence(self, inputs: Sequence[str]) -> str | None:
        """What the prover can pick where the plan leaves ties open; None for the plan's own wording."""
        return None

    def used_columns(self, exact: Container[str]) -> Collection[str] | None:
        """The columns that it compares or calculates with; None means all that its parameters name."""
        return None

    def unique_keys(self, inputs: Sequence[str], known: KeysOf) -> Iterable[Collection[str]]:
        """The keys that are unique in its output, given the ids of its inputs."""
        return ()


def table_name(number: int) -> str:
    """What a plan calls an input, counting from 0."""
    return f"t{number}" if number else "t"


T = TypeVar("T", bound=type[Operation])
_READ: dict[str, type[Operation]] = {}
"""The operations whose modules were imported."""


def register(cls: T) -> T:
    """Class decorator: makes documents of this operation readable."""
    assert cls.kind not in _READ
    assert OPERATION_MODULE_OF.get(cls.kind) == cls.__module__, f"kinds.py lacks the operation {cls.kind!r}"
    _READ[cls.kind] = cls
    return cls


def operation_class(kind: str) -> type[Operation]:
    """The operation of a kind that `kinds.py` lists."""
    import_module(OPERATION_MODULE_OF[kind])
    return _READ[kind]
