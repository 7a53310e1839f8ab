"""The method file: named sources, named outputs, the computation between them, and who approved it."""

from __future__ import annotations

import base64
import hashlib
import json
import os
from collections.abc import Iterator, Mapping
from functools import cached_property
from os import PathLike
from pathlib import Path
from typing import Annotated, Any, Final, Literal, NamedTuple, Self, TypeAlias

from pydantic import (
    Field,
    SerializerFunctionWrapHandler,
    ValidationError,
    ValidationInfo,
    field_serializer,
    field_validator,
    model_validator,
)

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import Document, Frozen, first_error_text, is_printable
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.formats.methods.steps import check_notes, condition_sentences, step_sentences
from zkp_nb.formats.methods.template import Template, as_method_error
from zkp_nb.formats.note import Signer, VerifierKey, decode_base64
from zkp_nb.formats.parsing import check_weight
from zkp_nb.formats.plan.conditions import conditions_of
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.formats.plan.sharing import check_extent, from_shared, from_tree, to_shared
from zkp_nb.formats.published import output_name as output_name
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import beginning, save
from zkp_nb.util.text import printable

SUFFIX: Final = ".method"
VERSION: Final = 2
MAX_BYTES: Final = 16 * 1024 * 1024
MAX_OUTPUTS: Final = 10_000
MAX_PLANS_BYTES: Final = 3 * 1024 * 1024

_FAMILIES: Final = {
    "int": "number", "decimal": "number", "float64": "number", "text": "string", "date": "time", "timestamp": "time",
}  # fmt: skip

_Name: TypeAlias = Annotated[str, Field(min_length=1, max_length=180)]


def type_family(kind: object) -> str:
    """The type that a method gives a committed kind of column. It leaves out what is inferred from the values."""
    return _FAMILIES.get(str(kind), str(kind))


class MethodSource(Frozen):
    """A table that a method reads.

    Attributes:
        columns: the `type_family` each column that is read. The table may have further columns.
        signed_by: the keys of its custodians, one of whom must have signed it.
        reading: how the script reads it. Queries and methods of version 1 have none.
    """

    columns: Mapping[str, str]
    signed_by: tuple[str, ...] = ()
    reading: SourceReading | None = Field(default=None, exclude_if=lambda reading: reading is None)

    def accepts_reading(self, label: str) -> bool:
        """Whether a table can be this source, given the `reading` of its record."""
        if self.reading is None:
            return " " not in label
        return label == self.reading.label if label else not self.reading.changing_options

    def unmet_columns(self, kinds: Mapping[str, object]) -> list[tuple[str, str]]:
        """The name and type of each required column that a table lacks, given the kinds of its columns."""
        present = {(name, type_family(kind)) for name, kind in kinds.items()}
        return [column for column in self.columns.items() if column not in present]


class Approval(Frozen):
    """A signature on a method, in base64, with the signer's public key."""

    key: Annotated[str, Field(max_length=300)]
    signature: Annotated[str, Field(max_length=100)]


class _ParsedOutputs(NamedTuple):
    """The bulk of a file, passed beside its JSON: parsing it again would double the memory."""

    forms: object


def _check_plans_size(forms: Mapping[str, object]) -> None:
    size = len(json.dumps(forms, ensure_ascii=False, separators=(",", ":")).encode(errors="replace"))
    if size > MAX_PLANS_BYTES:
        raise MethodError(
            f"The plans of the method take {size:,} bytes, and at most {MAX_PLANS_BYTES:,} are allowed.",
            todo="Split it into several methods with fewer outputs.",
        )


class Method(Document):
    """An agreed computation from named sources to named outputs. `zkp method make` writes one.

    Attributes:
        timestamps: RFC 3161 responses for `message`, in base64.

    Examples:
        >>> zkp.Method.read("gap.method")
        Traceback (most recent call last):
        zkp_nb.errors.MethodError: The method 'gap.method' cannot be read. No such file or directory. Check the path.
    """

    kind: Literal["method"] = "method"
    version: Literal[1, 2] = VERSION
    name: _Name
    sources: Mapping[_Name, MethodSource]
    approvals: Annotated[tuple[Approval, ...], Field(max_length=64)] = ()
    timestamps: Annotated[tuple[str, ...], Field(max_length=16)] = ()
    files: tuple[OutputFile, ...] = Field(
        default=(), max_length=1024, fail_fast=True, exclude_if=lambda files: not files
    )
    outputs: Annotated[Mapping[_Name, Template], Field(min_length=1)]

    @field_validator("outputs", mode="before")
    @classmethod
    def _read_outputs(cls, outputs: object, info: ValidationInfo) -> object:
        if isinstance(info.context, _ParsedOutputs):
            outputs = info.context.forms
        if not isinstance(outputs, dict):
            return outputs
        if len(outputs) > MAX_OUTPUTS:
            raise MethodError(f"A method has at most {MAX_OUTPUTS:,} outputs.", todo="Split it into several.")
        if info.mode == "json" and info.data["version"] > 1:
            _check_plans_size(outputs)
        read = from_tree if info.data.get("version") == 1 else from_shared
        return {
            name: form if isinstance(form, Template) else read(form, Template)
            for name, form in outputs.items()
        }

    @field_serializer("files")
    def _write_files(self, files: tuple[OutputFile, ...]) -> list[dict[str, object]]:
        # Without defaults, a new option changes no id.
        return [file.model_dump(mode="json", exclude_defaults=True) for file in files]

    @field_serializer("outputs", mode="wrap")
    def _write_outputs(self, outputs: Mapping[str, Template], as_trees: SerializerFunctionWrapHandler) -> Any:
        if self.version == 1:
            return as_trees(outputs)
        return {name: to_shared(template) for name, template in outputs.items()}

    @model_validator(mode="after")
    def _check(self, info: ValidationInfo) -> Self:
        templates = self.outputs.values()
        if self.version > 1:
            # Many outputs, each within the limits, would still take too long to print.
            with as_method_error():
                check_extent([*templates])
                check_extent(
                    [it.predicate for template in templates for it in conditions_of(*template.plans)]
                )
            if info.mode != "json":
                _check_plans_size({name: to_shared(template) for name, template in self.outputs.items()})
        rules = [rule for template in templates for rule in template.categories]
        if not all(
            map(is_printable, (self.name, *self.sources, *self.outputs, *(rule.name for rule in rules)))
        ):
            raise MethodError("A name in the method has an unprintable character.", todo="Rename it.")
        read = {table for template in templates for table in template.sources}
        if read != self.sources.keys() or read & self.outputs.keys():
            raise MethodError("The sources of the method are not the tables that its outputs read.")
        if self.files and self.version == 1:
            raise MethodError("A method of version 1 records no files.")
        if any(table.output not in self.outputs for file in self.files for table in file.tables):
            raise MethodError("A file of the method holds a table that is not one of its outputs.")
        if len({file.path.lower() for file in self.files}) < len(self.files):
            raise MethodError("Two files of the method have the same path.", todo="Rename one.")
        for template in templates:
            template.check(self.version)
            if template.notes and self.version == 1:
                raise MethodError("A method of version 1 has no notes.")
            check_notes(template)
        if self.version == 1 and any(source.reading for source in self.sources.values()):
            raise MethodError("A method of version 1 does not say how its sources are read.")
        for key in (key for source in self.sources.values() for key in source.signed_by):
            VerifierKey.parse(key, "signer")
        for approval in self.approvals:
            signer = VerifierKey.parse(approval.key, "signer")
            signature = decode_base64(approval.signature, "a signature")
            if not signer.verify(self._signed_message(signer.name), signature):
                raise MethodError(f"The signature of {signer.name} is not for this method.")
        for response in self.timestamps:
            decode_base64(response, "a timestamp")
        return self

    @cached_property
    def message(self) -> bytes:
        """What is timestamped: a digest of everything but the approvals and timestamps."""
        content = canonical_json(self.model_dump(mode="json", exclude={"approvals", "timestamps"}))
        return f"zkp-nb/method/v{self.version}\n{hashlib.sha256(content).hexdigest()}\n".encode()

    @property
    def id(self) -> str:
        """A short id. With fewer than its 150 bits, an author could make two methods that share one."""
        digits = base64.b32encode(hashlib.sha256(self.message).digest()).decode().lower()
        return "-".join(digits[start : start + 6] for start in range(0, 30, 6))

    @cached_property
    def steps(self) -> dict[str, list[str]]:
        """The numbered steps of each output. From version 2 on, its conditions follow them."""
        return {
            name: [
                f"{number}. {step}" for number, step in enumerate(step_sentences(template, self.version), 1)
            ]
            + (condition_sentences(template) if self.version > 1 else [])
            for name, template in self.outputs.items()
        }

    def with_approval(self, signer: Signer) -> Method:
        """The method with one more signature."""
        signature = base64.b64encode(signer.private.sign(self._signed_message(signer.name))).decode()
        approvals = dict.fromkeys([*self.approvals, Approval(key=str(signer.key), signature=signature)])
        return self._with_fields(approvals=tuple(approvals))

    def with_timestamp(self, response: bytes) -> Method:
        """The method with one more timestamp."""
        return self._with_fields(timestamps=(*self.timestamps, base64.b64encode(response).decode()))

    def _with_fields(self, **fields: object) -> Method:
        try:
            return Method.model_validate({name: getattr(self, name) for name in Method.model_fields} | fields)
        except ValidationError as error:
            raise MethodError("The method has no room for that.", why=first_error_text(error)) from None

    def _signed_message(self, signer: str) -> bytes:
        # Four lines, so that it is no checkpoint of a log.
        return self.message + f"approved by\n{signer}\n".encode()

    def lines(self) -> Iterator[str]:
        """Yields the method as text."""
        yield f"Method {self.name}, id {self.id}"
        yield from (f"Signed by {approval.key}" for approval in self.approvals)
        for name, source in self.sources.items():
            columns = ", ".join(
                f"{identifier(column)} ({family})" for column, family in source.columns.items()
            )
            yield from ("", f"Source {identifier(name)}: {columns or 'only its rows are counted'}")
            if source.reading:
                yield f"  {source.reading.sentence()}"
            if source.signed_by:
                yield f"  It must be signed by {' or '.join(source.signed_by)}"
        for name, steps in self.steps.items():
            yield from ("", f"Output {identifier(name)}:", *(f"  {step}" for step in steps))
        for file in self.files:
            yield from ("", *file.lines())

    def __str__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    __repr__ = __str__

    def to_bytes(self) -> bytes:
        """The file. The plans come last and on one line, since people read the steps."""
        fields = self.model_dump(mode="json")
        plans = json.dumps(fields.pop("outputs"), ensure_ascii=False, separators=(",", ":"))
        head = json.dumps({"id": self.id, **fields, "steps": self.steps}, ensure_ascii=False, indent=2)
        return f'{head[:-2]},\n  "outputs": {plans}\n}}\n'.encode()

    def save(self, path: str | PathLike[str]) -> Path:
        """Writes the file, and returns its path."""
        return save(path, SUFFIX, self.to_bytes(), "The method")

    @classmethod
    def read(cls, source: AnyMethod) -> Method:
        """Returns the method in a file. No code is run.

        Raises:
            MethodError: it is unreadable or invalid, or its id or its steps are not those of its plans.
        """
        if isinstance(source, Method):
            return source
        try:
            data = beginning(source, MAX_BYTES, "The method")
        except ZkpError as error:
            raise MethodError(error.what, why=error.why, todo=error.todo) from None
        fields = _parse_fields(data, str(source))
        stated = fields.pop("id", None), fields.pop("steps", None)
        try:
            outputs = _ParsedOutputs(fields.get("outputs"))
            method = cls.model_validate_json(json.dumps(fields | {"outputs": None}), context=outputs)
            if stated == (method.id, method.steps):
                return method
            why = "Its id or its steps do not match the rest of it, so it was edited."
        except ValidationError as error:
            why = first_error_text(error)
        except ZkpError as error:
            why = error.what
        except RecursionError:
            why = "It is nested too deeply."
        todo = "Get the original file, or change the script and run `zkp method make` again."
        raise MethodError(f"The method {source} is invalid.", why=why, todo=todo)


AnyMethod: TypeAlias = str | PathLike[str] | Method


def _parse_fields(data: bytes, path: str) -> dict[str, object]:
    def reject_repeated_keys(pairs: list[tuple[str, object]]) -> dict[str, object]:
        # A person would read the first value, and the parser the last.
        if len(members := dict(pairs)) < len(pairs):
            raise ValueError("a key is repeated")
        return members

    if len(data) > MAX_BYTES:
        raise MethodError(f"The method {path} is larger than 16 MiB.", todo="Check the path.")
    try:
        text = decode_text(data)
        if os.environ.get("ZKP_NB_LARGE_METHODS") != "1":  # Version 1 had no such limit.
            check_weight(text.encode())
        fields = json.loads(text, object_pairs_hook=reject_repeated_keys)
    except ValidationError:
        raise MethodError(
            f"The method {path} has too many values.",
            todo="Get the original file. If it is one of version 1 that you trust, set ZKP_NB_LARGE_METHODS=1.",
        ) from None
    except (ValueError, RecursionError):
        fields = None
    if not isinstance(fields, dict) or fields.get("kind") != "method":
        raise MethodError(
            f"{path} is not a method file, or it is damaged.",
            todo="Get the original file, or make one with `zkp method make SCRIPT`.",
        )
    if isinstance(version := fields.get("version"), int) and version > VERSION:
        raise MethodError(f"The method {path} has a newer version than {VERSION}.", todo="Upgrade zkp-nb.")
    return fields
