"""The method file: named sources, named outputs, the computation between them, and who approved it."""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from os import PathLike
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Annotated, Any, Final, Literal, NamedTuple, Self, TypeAlias

from pydantic import (
    Field,
    PlainSerializer,
    PlainValidator,
    SerializerFunctionWrapHandler,
    ValidationError,
    ValidationInfo,
    field_serializer,
    field_validator,
    model_validator,
)

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import METHOD, SETUP, Bundle, BundleError, bundle_kind, open_bundle, write_bundle
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import Document, Frozen, first_error_text, is_printable
from zkp_nb.formats.handovers import Label
from zkp_nb.formats.methods.editions import MAX_EDITIONS, EarlierEdition
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.formats.methods.ids import AGREED, reference_of, with_check_digits
from zkp_nb.formats.methods.ledger import MethodLedger
from zkp_nb.formats.methods.notebook import Notebook
from zkp_nb.formats.methods.prepared import PreparedStep
from zkp_nb.formats.methods.public_files import MAX_PUBLIC_FILES_IN_VERSION_3, PublicFile, PublicFiles
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.formats.methods.setup import MethodSetup
from zkp_nb.formats.methods.steps import check_notes, condition_sentences, step_sentences
from zkp_nb.formats.methods.template import Template, as_method_error
from zkp_nb.formats.note import Signer, VerifierKey, decode_base64
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.parsing import check_weight
from zkp_nb.formats.plan.additions import needs_format_12
from zkp_nb.formats.plan.conditions import conditions_of
from zkp_nb.formats.plan.expressions import Call, distinct_nodes
from zkp_nb.formats.plan.functions import ON_MIXED_VALUES
from zkp_nb.formats.plan.sharing import check_extent, from_shared, from_tree, to_shared
from zkp_nb.formats.published import output_name as output_name
from zkp_nb.formats.signed_datasets import MAX_SIGNERS, SignerStatement
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import beginning, save
from zkp_nb.util.shared_work import shared_by
from zkp_nb.util.text import printable

SUFFIX: Final = ".method"
VERSION: Final = 9
MAX_BYTES: Final = 16 * 1024 * 1024
MAX_OUTPUTS: Final = 10_000
MAX_PLANS_BYTES: Final = 3 * 1024 * 1024

_FAMILIES: Final = {
    "int": "number", "decimal": "number", "float64": "number", "text": "string", "date": "time", "timestamp": "time",
}  # fmt: skip

_VERSION_3_FIELDS: Final = ("nonce", "ledger", "public_files", "notebook")
"""A method without any of these is made as version 2, so that an unchanged script keeps its id."""

_VERSION_4_FIELDS: Final = ("author_vouches",)

_Name: TypeAlias = Annotated[str, Field(min_length=1, max_length=180)]


def least_version(fields: Mapping[str, object]) -> Literal[2, 3, 4, 5, 6, 7, 8, 9]:
    """The earliest version from 2 on that has these fields of a method."""
    editions = fields.get("replaces")
    if isinstance(editions, Sequence) and any(edition.unrepeated for edition in editions):
        return 9
    sources = fields.get("sources")
    signed = sources.values() if isinstance(sources, Mapping) else ()
    if any(statement.comparison for source in signed for statement in source.signatures):
        return 9
    outputs = fields.get("outputs")
    templates = outputs.values() if isinstance(outputs, Mapping) else ()
    nodes = distinct_nodes([plan for template in templates for plan in template.plans])
    functions = {node.function for node in nodes if isinstance(node, Call)}
    if functions.intersection(ON_MIXED_VALUES):
        return 8
    notebook = fields.get("notebook")
    if isinstance(notebook, Notebook) and any(result.is_markdown for result in notebook.results()):
        return 7
    if isinstance(sources, Mapping) and any(source.signatures for source in sources.values()):
        return 6
    if isinstance(notebook, Notebook) and notebook._has_explored_tables:
        return 6
    ledger = fields.get("ledger")
    if ledger.is_static if isinstance(ledger, MethodLedger) else fields.get("replaces"):
        return 6
    if isinstance(sources, Mapping) and any(source.prepared or source.dataset for source in sources.values()):
        return 5
    if fields.get("about"):
        return 5
    if isinstance(setup := fields.get("setup"), MethodSetup) and setup.development:
        return 5
    if fields.get("replaces"):
        return 5
    if fields.get("row_counts"):
        return 5
    if isinstance(notebook, Notebook) and (notebook._has_unproven_content or notebook._has_looks):
        return 5
    if isinstance(rule := fields.get("rule"), OutputRule) and rule.blank:
        return 4
    public_files = fields.get("public_files")
    if isinstance(public_files, Sequence) and len(public_files) > MAX_PUBLIC_FILES_IN_VERSION_3:
        return 4
    if any(map(fields.get, _VERSION_4_FIELDS)) or (isinstance(notebook, Notebook) and notebook.has_charts):
        return 4
    if isinstance(notebook, Notebook) and any(result.needs_review for result in notebook.results()):
        return 4
    if "read_time" in functions:
        return 4
    return 3 if any(map(fields.get, _VERSION_3_FIELDS)) else 2


def type_family(kind: object) -> str:
    """The type that a method gives a committed kind of column. It leaves out what is inferred from the values."""
    return _FAMILIES.get(str(kind), str(kind))


def parse_custodian(text: str) -> tuple[str, str]:
    """The source, or "" for all, and the key in `[SOURCE=]KEY`."""
    named = re.fullmatch("([^+=]+)=(.+)", text.strip())
    source, key = named.groups() if named else ("", text.strip())
    return source, str(VerifierKey.parse(key, "signer"))


def file_stem(title: str) -> str:
    """A title in a form that is safe for a file."""
    return re.sub(r"[^\w-]+", "_", title).strip("_-")[:60] or "method"


def _short_id(message: bytes) -> str:
    digits = base64.b32encode(hashlib.sha256(message).digest()).decode().lower()
    return "-".join(digits[start : start + 6] for start in range(0, 30, 6))


class MethodSource(Frozen):
    """A table that a method reads.

    Attributes:
        columns: the `type_family` each column that is read. The table may have further columns.
        signed_by: the keys of its custodians, one of whom must have signed it.
        reading: how the script reads it. Queries and methods of version 1 have none.
        header: the names of all its columns in their order, if the script may depend on them.
        absent: without a header, the names that no column may have, because the script means something else by them.
        is_numbered: the file may store an index, and that must be 0, 1, 2, ...
        dtypes: the types that its reader may give a column, where the script could see the difference.
        prepared: the unproven step that made it, if it is no file of the author. From version 5 on.
        dataset: the id of the only table that it may be, however that was read. From version 5 on.
        signatures: what people other than its author say of that dataset. An audit verifies them. From version 6 on.
    """

    columns: Mapping[str, str]
    signed_by: tuple[str, ...] = ()
    reading: SourceReading | None = Field(default=None, exclude_if=lambda reading: reading is None)
    header: tuple[str, ...] = Field(default=(), exclude_if=lambda header: not header)
    absent: tuple[str, ...] = Field(default=(), exclude_if=lambda names: not names)
    is_numbered: bool = Field(default=False, exclude_if=lambda is_numbered: not is_numbered)
    dtypes: Mapping[str, tuple[_Name, ...]] = Field(
        default_factory=dict, exclude_if=lambda dtypes: not dtypes
    )
    prepared: PreparedStep | None = Field(default=None, exclude_if=lambda step: step is None)
    dataset: str = Field(default="", pattern="^([0-9a-f]{64})?$", exclude_if=lambda dataset: not dataset)
    signatures: tuple[SignerStatement, ...] = Field(
        default=(), max_length=MAX_SIGNERS, exclude_if=lambda statements: not statements
    )

    @property
    def has_schema(self) -> bool:
        """Whether it requires more than its `columns`, which takes a method of version 3."""
        return bool(self.header or self.absent or self.is_numbered or self.dtypes)

    def header_difference(self, names: Sequence[str]) -> str:
        """How the columns of a table differ from the agreed ones, as the end of a sentence. Empty if they may."""
        if clashing := {*names} & {*self.absent}:
            return f"has the further column {min(clashing)!r}"
        if not self.header or tuple(names) == self.header:
            return ""
        if extra := {*names} - {*self.header}:
            return f"has the further column {min(extra)!r}"
        if missing := {*self.header} - {*names}:
            return f"lacks the column {min(missing)!r}"
        return "has its columns in another order"

    def accepts_reading(self, label: str) -> bool:
        """Whether a table can be this source, given the `reading` of its record."""
        if self.dataset:
            return True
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
        organisation, period: what the handovers of its sources must state; "" for anything.
        named_in_handovers: they must also name this method.
        author_vouches: the author holds the data, and no independent custodian signs them.
        about: in a question and in its answer, the `reference` of the article. From version 5 on.
        setup: the only trusted setup that its proofs may use.
        nonce: random digits, which give each new agreement a new id.
        ledger: where its handovers and results must be filed.
        replaces: the earlier editions of an author's publication, the first one first.
        notebook: the cells of the analysis with what they show, if its shown results are outputs.
        public_files: the files, such as code lists, whose values its script uses as constants.
        timestamps: RFC 3161 responses for `message`, in base64.
        rule: the output rule that its outputs must meet, each alone and all together.
        row_counts: the name of the output that counts the rows at the steps of the others. From version 5 on.

    Examples:
        >>> zkp.Method.read("gap.method")
        Traceback (most recent call last):
        zkp_nb.errors.MethodError: The method 'gap.method' cannot be read. No such file or directory. Check the path.
    """

    kind: Literal["method"] = "method"
    version: Literal[1, 2, 3, 4, 5, 6, 7, 8, 9] = 2
    name: _Name
    organisation: Label = Field(default="", exclude_if=lambda text: not text)
    period: Label = Field(default="", exclude_if=lambda text: not text)
    named_in_handovers: bool = Field(default=False, exclude_if=lambda is_named: not is_named)
    author_vouches: bool = Field(default=False, exclude_if=lambda vouches: not vouches)
    about: str = Field(default="", pattern="^([0-9a-f]{40})?$", exclude_if=lambda reference: not reference)
    setup: MethodSetup | None = Field(default=None, exclude_if=lambda setup: setup is None)
    nonce: str = Field(default="", pattern="^([0-9a-f]{32})?$", exclude_if=lambda nonce: not nonce)
    ledger: MethodLedger | None = Field(default=None, exclude_if=lambda ledger: ledger is None)
    replaces: tuple[EarlierEdition, ...] = Field(
        default=(), max_length=MAX_EDITIONS - 1, exclude_if=lambda editions: not editions
    )
    sources: Mapping[_Name, MethodSource]
    public_files: PublicFiles = Field(default=(), exclude_if=lambda files: not files)
    approvals: Annotated[tuple[Approval, ...], Field(max_length=64)] = ()
    timestamps: Annotated[tuple[str, ...], Field(max_length=16)] = ()
    files: tuple[OutputFile, ...] = Field(default=(), max_length=1024, exclude_if=lambda files: not files)
    rule: Annotated[OutputRule, PlainValidator(OutputRule.read), PlainSerializer(str, str)] | None = Field(
        default=None, exclude_if=lambda rule: rule is None
    )
    notebook: Notebook | None = Field(default=None, exclude_if=lambda notebook: notebook is None)
    row_counts: str = Field(default="", exclude_if=lambda output: not output)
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

    @field_serializer("notebook")
    def _write_notebook(self, notebook: Notebook | None) -> dict[str, object] | None:
        return notebook.model_dump(mode="json", exclude_defaults=True) if notebook else None

    @field_serializer("outputs", mode="wrap")
    def _write_outputs(self, outputs: Mapping[str, Template], as_trees: SerializerFunctionWrapHandler) -> Any:
        if self.version == 1:
            return as_trees(outputs)
        return {name: to_shared(template) for name, template in outputs.items()}

    @model_validator(mode="after")
    def _check(self, info: ValidationInfo) -> Self:
        self._check_size(is_from_json=info.mode == "json")  # First, since the other checks walk the plans.
        self._check_later_fields()
        self._check_functions()
        self._check_names()
        self._check_rule()
        self._check_handover_terms()
        self._check_files()
        self._check_shown_results()
        self._check_row_counts()
        self._check_paths()
        self._check_templates()
        self._check_sources()
        self._check_authors_additions()
        self._check_kept_datasets()
        self._check_editions()
        self._check_endorsements()
        return self

    def _check_later_fields(self) -> None:
        """What versions 3 to 9 added appears only where it is allowed."""
        for field in _VERSION_3_FIELDS:
            if self.version < 3 and getattr(self, field):
                raise MethodError(f"A method of version {self.version} has no field `{field}`.")
        if (least := least_version(vars(self))) > max(self.version, 3):
            raise MethodError(f"A method of version {self.version} has a field of version {least}.")
        if self.ledger and not (self.named_in_handovers and self.setup):
            raise MethodError("Only an agreement can name a ledger.", todo="Use `zkp agree`.")
        if self.version < 3 and any(source.has_schema for source in self.sources.values()):
            raise MethodError(f"A source of a method of version {self.version} can require only columns.")
        readings = (source.reading for source in self.sources.values() if source.reading)
        if self.version < 3 and any(reading.is_by_headings for reading in readings):
            raise MethodError(f"A method of version {self.version} reads its sources only with a library.")

    def _check_size(self, *, is_from_json: bool) -> None:
        if self.version == 1:
            return
        templates = self.outputs.values()
        # Many outputs, each within the limits, would still take too long to print.
        with as_method_error():
            check_extent([*templates])
            conditions = (condition for template in templates for condition in conditions_of(*template.plans))
            check_extent([condition.predicate for condition in conditions])
        if not is_from_json:  # `_read_outputs` has measured a file's plans.
            _check_plans_size({name: to_shared(template) for name, template in self.outputs.items()})

    def _check_functions(self) -> None:
        if needs_format_12(*(plan for template in self.outputs.values() for plan in template.plans)):
            raise MethodError(
                "A method has no sine, cosine, window of a duration, exponential mean or sample."
            )

    def _check_names(self) -> None:
        templates = self.outputs.values()
        categories = [rule.name for template in templates for rule in template.categories]
        if not all(map(is_printable, (self.name, *self.sources, *self.outputs, *categories))):
            raise MethodError("A name in the method has an unprintable character.", todo="Rename it.")
        read = {table for template in templates for table in template.sources}
        if read != self.sources.keys() or read & self.outputs.keys():
            raise MethodError("The sources of the method are not the tables that its outputs read.")

    def _check_rule(self) -> None:
        if self.rule and self.version == 1:
            raise MethodError("A method of version 1 has no output rule.")
        if self.rule and (unknown := {*self.rule.lookups} - self.sources.keys()):
            raise MethodError(
                f"The lookup table {min(unknown)!r} is no source of the method.",
                todo="Correct the output rule.",
            )

    def _check_handover_terms(self) -> None:
        if (self.handover_terms or self.setup) and self.version == 1:
            raise MethodError("A method of version 1 requires nothing of handovers or the setup.")
        if self.handover_terms and not all(source.signed_by for source in self.sources.values()):
            raise MethodError(
                "The method sets terms for handovers, but a source has no custodian.",
                todo="Add --custodian KEY.",
            )

    def _check_files(self) -> None:
        if self.files and self.version == 1:
            raise MethodError("A method of version 1 records no files.")
        if any(table.output not in self.outputs for file in self.files for table in file.tables):
            raise MethodError("A file of the method holds a table that is not one of its outputs.")

    def _check_shown_results(self) -> None:
        shown = {result.name: result for result in self.notebook.results()} if self.notebook else {}
        if any(name not in self.outputs for result in shown.values() for name in result.outputs):
            raise MethodError("A shown result of the method holds a table that is not one of its outputs.")
        if any(shown.get(result.name) != result for file in self.files for result in file.shown):
            raise MethodError("A text file of the method holds a result that its notebook does not list.")

    def _check_row_counts(self) -> None:
        if not self.row_counts:
            return
        results = self.notebook.results() if self.notebook else ()
        used = {name for result in results for name in result.outputs}
        used.update(table.output for file in self.files for table in file.tables)
        if self.row_counts not in self.outputs or self.row_counts in used or len(self.outputs) == 1:
            raise MethodError("The row counts of the method are not an output of their own.")
        if self.rule:
            raise MethodError("A method with an output rule has no row counts.")

    @property
    def _result_outputs(self) -> dict[str, Template]:
        """The outputs without the row counts."""
        return {name: template for name, template in self.outputs.items() if name != self.row_counts}

    def _check_paths(self) -> None:
        if len({file.path.lower() for file in self.files}) < len(self.files):
            raise MethodError("Two files of the method have the same path.", todo="Rename one.")

    def _check_templates(self) -> None:
        for template in self.outputs.values():
            template.check(self.version)
            if template.notes and self.version == 1:
                raise MethodError("A method of version 1 has no notes.")
            check_notes(template)

    def _check_sources(self) -> None:
        if self.version == 1 and any(source.reading for source in self.sources.values()):
            raise MethodError("A method of version 1 does not say how its sources are read.")
        for key in (key for source in self.sources.values() for key in source.signed_by):
            VerifierKey.parse(key, "signer")

    def _check_authors_additions(self) -> None:
        steps = [source.prepared for source in self.sources.values() if source.prepared]
        # With a custodian, the analyst supplies no data. Only a notebook has a place for the mark.
        if steps and not (self.author_vouches and self.notebook):
            raise MethodError("Only an author's own notebook can have prepared data.")
        if self.notebook and self.notebook._has_unproven_content and not self.author_vouches:
            raise MethodError("Only an author's own notebook can have pictures and unproven outputs.")
        if any(name not in self.sources for step in steps for name in step.inputs):
            raise MethodError("A prepared source of the method names an input that is no source.")

    def _check_kept_datasets(self) -> None:
        """The verdict on an author's method already says that the reading and a private setup are their word."""
        names_dataset = any(source.dataset for source in self.sources.values())
        if not self.author_vouches and (names_dataset or (self.setup and self.setup.development)):
            raise MethodError("Only an author's own method can name a dataset or a development setup.")
        if any(source.signatures and not source.dataset for source in self.sources.values()):
            raise MethodError("A source with a signature must name its dataset.")
        if self.about and not all(source.dataset for source in self.sources.values()):
            raise MethodError("A question or an answer must name the dataset of each source.")

    def _check_editions(self) -> None:
        if self.replaces and (self.about or not self._author_key):
            raise MethodError("Only an author's own article can have editions.")
        if self._site and not self._author_key:
            raise MethodError("Only an author's own publication can be filed in a site.")

    @property
    def _site(self) -> str:
        """The address of the static site in which it is filed; "" for a server, or without a ledger."""
        return self.ledger.address if self.ledger and self.ledger.is_static else ""

    @property
    def _author_key(self) -> str:
        """The one key that signs all data of an author's own publication; "" for any other method."""
        keys = {key for source in self.sources.values() for key in source.signed_by}
        return keys.pop() if self.author_vouches and len(keys) == 1 else ""

    @property
    def _has_signatures(self) -> bool:
        """Whether a source has a signer's statement, valid or not."""
        return any(source.signatures for source in self.sources.values())

    def _prepared_sources(self, outputs: Iterable[str]) -> dict[str, PreparedStep]:
        """The prepared sources that any of these outputs reads, for a value, a filter, a weight or a key."""
        read = {source for output in outputs for source in self.outputs[output].sources}
        return {
            name: source.prepared for name, source in self.sources.items() if source.prepared and name in read
        }

    def _check_endorsements(self) -> None:
        for approval in self.approvals:
            self.check_approval(approval)
        for response in self.timestamps:
            decode_base64(response, "a timestamp")

    @cached_property
    def message(self) -> bytes:
        """What is timestamped: a digest of everything but the approvals and timestamps."""
        content = canonical_json(self.model_dump(mode="json", exclude={"approvals", "timestamps"}))
        return f"zkp-nb/method/v{self.version}\n{hashlib.sha256(content).hexdigest()}\n".encode()

    @property
    def id(self) -> str:
        """A short id. With fewer than its 150 bits, an author could make two methods that share one."""
        return _short_id(self.message)

    @property
    def agreement_id(self) -> str:
        """The id that also confirms its setup. Show it only to a contributor, unless the setup is public.

        Anyone can write a method around their own setup. So no id that a reader gets by looking at a file may
        confirm a setup.
        """
        digits = _short_id(b"zkp-nb/agreement/v1\n" + self.message)
        return AGREED + (with_check_digits(digits) if self.version > 2 else digits)

    @property
    def reference(self) -> str:
        """The name under which a ledger files it. Unlike an id, it confirms nothing."""
        return reference_of(self.agreement_id)

    @property
    def page(self) -> str:
        """The address of its page in the register; "" if it names no ledger."""
        if self._site:
            return f"{self._site}/register/{self.reference}/"
        return f"{self.ledger.address}/register/{self.reference}" if self.ledger else ""

    def check_approval(self, approval: Approval) -> None:
        """Raises `ZkpError` unless the approval is a signature on this method."""
        signer = VerifierKey.parse(approval.key, "signer")
        signature = decode_base64(approval.signature, "a signature")
        if not signer.verify(self._signed_message(signer.name), signature):
            raise MethodError(f"The signature of {signer.name} is not for this method.")

    def has_id(self, text: str) -> bool:
        """Whether that is its id or its agreement id."""
        return text in (self.id, self.agreement_id)

    @property
    def file_stem(self) -> str:
        """Its name in a form that is safe for a file."""
        return file_stem(self.name)

    @property
    def handover_terms(self) -> list[str]:
        """What each handover must be for, as phrases."""
        terms = {
            f"the organisation `{self.organisation}`": self.organisation,
            f"the period `{self.period}`": self.period,
            "this method": self.named_in_handovers,
        }
        return [phrase for phrase, is_required in terms.items() if is_required]

    @property
    def schemas(self) -> dict[str, list[str]]:
        """The names of each source's columns."""
        return {name: [*source.columns] for name, source in self.sources.items()}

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

    def with_handover_terms(self, organisation: str, period: str, *, named: bool) -> Method:
        """The method that requires these of its handovers, without approvals and timestamps."""
        return self._with_fields(
            organisation=organisation.strip(), period=period.strip(), named_in_handovers=named, approvals=(),
            timestamps=(),
        )  # fmt: skip

    def with_public_files(self, files: tuple[PublicFile, ...]) -> Method:
        """The method with these public files, without approvals and timestamps."""
        return self._with_fields(public_files=files, approvals=(), timestamps=())

    def with_setup(self, setup: MethodSetup) -> Method:
        """The method with this trusted setup, without approvals and timestamps."""
        return self._with_fields(setup=setup, approvals=(), timestamps=())

    def with_custodians(self, keys: Mapping[str, tuple[str, ...]]) -> Method:
        """The method with these keys for its sources, without approvals and timestamps."""
        sources = {
            name: source.model_copy(update={"signed_by": keys[name]}) for name, source in self.sources.items()
        }
        return self._with_fields(sources=sources, approvals=(), timestamps=())

    def with_ledger(self, ledger: MethodLedger | None) -> Method:
        """The method with this ledger, without approvals and timestamps."""
        return self._with_fields(ledger=ledger, approvals=(), timestamps=())

    def with_new_nonce(self) -> Method:
        """The method with a new id, without approvals and timestamps."""
        return self._with_fields(nonce=os.urandom(16).hex(), approvals=(), timestamps=())

    def with_approval(self, signer: Signer) -> Method:
        """The method with one more signature."""
        signature = base64.b64encode(signer.private.sign(self._signed_message(signer.name))).decode()
        approvals = dict.fromkeys([*self.approvals, Approval(key=str(signer.key), signature=signature)])
        return self._with_fields(approvals=tuple(approvals))

    def with_timestamp(self, response: bytes) -> Method:
        """The method with one more timestamp."""
        return self._with_fields(timestamps=(*self.timestamps, base64.b64encode(response).decode()))

    def _with_fields(self, **fields: object) -> Method:
        if self.version > 1:
            fields["version"] = max(self.version, least_version(fields))
        try:
            return Method.model_validate({name: getattr(self, name) for name in Method.model_fields} | fields)
        except ValidationError as error:
            raise MethodError("The method has no room for that.", why=first_error_text(error)) from None

    def _signed_message(self, signer: str) -> bytes:
        # Four lines, so that it is no checkpoint of a log.
        return self.message + f"approved by\n{signer}\n".encode()

    def lines(self, *, steps: bool = False) -> Iterator[str]:
        """Yields the method as text: in sentences, or with `steps` in its exact steps."""
        from zkp_nb.formats.methods.explanation import outline  # Verifying needs none of it.

        yield from outline.header_lines(self)
        for section in outline.sections_of(self, as_steps=steps):
            yield from ("", *section.lines())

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
        """Writes the file, and returns its path. In its own agreement, it updates the approvals and timestamps."""
        if not bundle_kind(path):
            return save(path, SUFFIX, self.to_bytes(), "The method")
        if not os.path.exists(path) or Method.read(path).id != self.id:
            raise MethodError(
                f"{path} is no agreement on this method.", todo="Use `zkp agree`, or a .method file."
            )
        with TemporaryDirectory() as scratch:
            with open_bundle(path, "agreement") as bundle:
                setup = bundle.extract(SETUP, Path(scratch))
            write_bundle(Path(path), "agreement", {METHOD: self.to_bytes(), setup.name: setup})
        return Path(path)

    @classmethod
    def read(cls, source: AnyMethod) -> Method:
        """Returns the method in a method file or an agreement. No code is run.

        Raises:
            MethodError: it is unreadable or invalid, or its id or its steps are not those of its plans.
        """
        if isinstance(source, Method):
            return source
        try:
            data = beginning(source, MAX_BYTES, "The method")
            if data.startswith(b"PK"):
                with open_bundle(source, "agreement") as bundle:
                    return cls.in_bundle(bundle)
        except ZkpError as error:
            raise MethodError(error.what, why=error.why, todo=error.todo) from None
        return cls.from_bytes(data, str(source))

    @classmethod
    def in_bundle(cls, bundle: Bundle) -> Method:
        """The method that an archive holds. Raises `BundleError` if it is invalid."""
        try:
            return cls.from_bytes(bundle.read(METHOD, MAX_BYTES), METHOD)
        except MethodError as error:
            raise BundleError(f"{bundle.name} cannot be used.", why=str(error)) from None

    @classmethod
    @shared_by(lambda cls, data, source: (cls, bytes(data)))
    def from_bytes(cls, data: bytes, source: str) -> Method:
        """As `read`, for the content of a method file. `source` names it in errors."""
        fields = _parse_fields(data, source)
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
    except ValueError, RecursionError:
        fields = None
    if not isinstance(fields, dict) or fields.get("kind") != "method":
        raise MethodError(
            f"{path} is not a method file, or it is damaged.",
            todo="Get the original file, or make one with `zkp method make SCRIPT`.",
        )
    if isinstance(version := fields.get("version"), int) and version > VERSION:
        raise MethodError(f"The method {path} has a newer version than {VERSION}.", todo="Upgrade zkp-nb.")
    return fields
