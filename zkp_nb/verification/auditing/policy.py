"""An audit policy: whom the reader trusts, and what receipts must show. See `docs/reference/index.md`.

A rule that is misread would pass silently, so unknown keys, empty lists and ambiguous values are errors.
"""

from __future__ import annotations

import re
import tomllib
from collections.abc import Iterable, Mapping
from datetime import UTC, date, datetime, time
from decimal import Decimal
from difflib import get_close_matches
from os import PathLike
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any, Final, Literal, Self, TypeAlias

from pydantic import (
    AfterValidator,
    BeforeValidator,
    ConfigDict,
    Field,
    PlainValidator,
    ValidationError,
    ValidationInfo,
    model_validator,
)

from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.kinds import KINDS
from zkp_nb.errors import LedgerError, MethodError, ZkpError
from zkp_nb.formats.endorsements import WitnessKey
from zkp_nb.formats.methods.document import AnyMethod, Method
from zkp_nb.formats.note import VerifierKey
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.formats.parsing import FailFastModel
from zkp_nb.formats.signed_datasets import parse_signer
from zkp_nb.util.encoding import decode_text
from zkp_nb.verification.auditing.claim_names import STATED_AS
from zkp_nb.verification.reservations import COLUMN, NAMES, Allow, column_of, read_allow

if TYPE_CHECKING:
    from cryptography import x509

PUBLIC: Final = "public"
"""In `trust.setups`: every setup that builds on the Perpetual Powers of Tau."""

_MAX_BYTES: Final = 1024 * 1024
_DEEP_KEY: Final = re.compile(
    r"""(?:^[ \t\[]*+|[{,])(?:[ \t]*+(?:[\w-]++|"(?:[^"\\\n]|\\.)*+"|'[^'\n]*+')[ \t]*+\.){16}""",
    re.MULTILINE,
)
_MAX_DOTS: Final = 100_000
_MAX_EXPONENT: Final = 400
_KINDS: Final = " `zkp verify --json` prints those of a receipt."
_TYPOGRAPHIC: Final = "\u201c\u201d\u201e\u2018\u2019\u00a0"
_EXPECTED: Final = {
    "string_type": "must be a string in quotes",
    "bool_type": "must be true or false, without quotes",
    "int_type": "must be a whole number, without quotes",
    "dict_type": "must be a table",
    "model_type": "must be a table",
    "too_short": "is empty: fill it in, or remove it",
    "string_too_short": "is empty: fill it in, or remove it",
    "missing": "is missing",
}


class PolicyError(ZkpError):
    """An audit policy cannot be read, or is invalid."""


def _spelling_hint(word: str, known: Iterable[str]) -> str:
    close = get_close_matches(word.lower(), [*known], 1)
    return f" Did you mean {close[0]}?" if close else ""


def _as_tuple(value: object) -> object:
    return tuple(value) if isinstance(value, (list, tuple)) else (value,)


def _parse_id(text: str) -> str:
    if not re.fullmatch("[0-9a-fA-F]{64}", text.strip()):
        raise ValueError("must be an id with all its 64 hexadecimal digits.")
    return text.strip().lower()


def _parse_setup_id(text: str) -> str:
    try:
        return text if text == PUBLIC else _parse_id(text)
    except ValueError:
        raise ValueError(f'must be "{PUBLIC}", or the 64 hexadecimal digits of a setup\'s id.') from None


def _key_validator(role: str) -> AfterValidator:
    def validate(text: str) -> str:
        try:
            if role == "witness":
                WitnessKey.parse(text.strip())
            else:
                VerifierKey.parse(text.strip(), role)
        except LedgerError as error:
            raise ValueError(f"is not a public key. {error}") from None
        return text.strip()

    return AfterValidator(validate)


def _parse_signer(text: str) -> str:
    try:
        return parse_signer(text)
    except LedgerError as error:
        raise ValueError(f"is invalid. {error}") from None


def _parse_kind(text: str) -> str:
    claim, kind = text.replace("-", "_"), text.replace("_", "-")
    if claim in STATED_AS:
        return claim
    if kind not in KINDS or kind == "all":
        hint = _spelling_hint(claim, [*STATED_AS, *(name.replace("-", "_") for name in sorted(KINDS))])
        raise ValueError(f"is not a kind of statement or the name of a claim.{hint or _KINDS}")
    return kind


def _parse_time(value: object) -> datetime:
    """A date stands for its first instant in UTC."""
    if isinstance(value, str) and re.match(r"\d{4}-\d\d-\d\d", value):
        try:
            value = date.fromisoformat(value) if len(value) == 10 else datetime.fromisoformat(value)
        except ValueError:
            raise ValueError("is not a valid date.") from None
    if isinstance(value, datetime):
        if value.tzinfo is None:
            raise ValueError("has no time zone: add Z for UTC, or an offset such as +02:00.")
        return value
    if isinstance(value, date):
        return datetime.combine(value, time(), UTC)
    raise ValueError("must be a date such as 2026-06-01, or a time such as 2026-06-01T12:00:00Z.")


def _parse_limit(value: object) -> Decimal | date:
    if isinstance(value, date):
        return value
    if isinstance(value, bool) or not isinstance(value, (int, float, Decimal)):
        raise ValueError("must be a number such as 0.9 or a date, without quotes.")
    number = Decimal(str(value))  # 0.9 means nine tenths, and not the nearest float
    if not number.is_finite() or abs(number.adjusted()) > _MAX_EXPONENT:
        raise ValueError("must be a finite number.")
    return number


def _parse_positive(value: object) -> Decimal:
    if isinstance(value, date) or not isinstance(unit := _parse_limit(value), Decimal) or unit <= 0:
        raise ValueError("must be a positive number such as 1e-9.")
    return unit


def _parse_error_bound(value: object) -> Decimal:
    if isinstance(value, date) or not isinstance(limit := _parse_limit(value), Decimal) or limit < 0:
        raise ValueError("must be 0, or a positive number such as 1e-9.")
    return limit


def _parse_expected_value(value: object) -> Decimal | date | str | bool:
    return value if isinstance(value, (str, bool)) else _parse_limit(value)


def _parse_columns(value: object) -> tuple[str, ...] | bool:
    if isinstance(value, bool):
        return value
    names = value if isinstance(value, (list, tuple)) else [value]
    if not names or not all(isinstance(name, str) and name for name in names):
        raise ValueError("must be a list of column names, or true for all columns.")
    return tuple(map(str, names))


def _parse_column_map(value: object) -> dict[str, str]:
    names = [value] if isinstance(value, str) else value if isinstance(value, (list, tuple)) else ()
    pairs = [*value.items()] if isinstance(value, Mapping) else [(name, name) for name in names]
    if not pairs or not all(isinstance(name, str) and name for pair in pairs for name in pair):
        raise ValueError(
            'must be a list of column names, or give their names in the source, as in { label = "ill" }.'
        )
    return dict(pairs)


def _parse_test_size(value: object) -> int | float:
    """A share is a float, so that it is rounded as in scikit-learn."""
    if isinstance(value, int) and not isinstance(value, bool) and value > 0:
        return value
    if not isinstance(value, (float, Decimal)) or not 0 < float(value) < 1:
        raise ValueError("must be a number of rows, or a share between 0 and 1.")
    return float(value)


def _load_certificates(value: object, info: ValidationInfo) -> tuple[x509.Certificate, ...]:
    """The certificates in a PEM or DER file, or in PEM text."""
    from cryptography import x509  # The verifier page lacks it.

    if not isinstance(value, (str, PathLike)):
        raise ValueError("must be the path of a certificate file.")
    try:
        inline = isinstance(value, str) and "-----BEGIN" in value
        data = str(value).encode() if inline else _read_capped(Path(info.context or ".") / value)
        if b"-----BEGIN" in data:
            return tuple(x509.load_pem_x509_certificates(data))
        return (x509.load_der_x509_certificate(data),)
    except OSError as error:
        raise ValueError(f"names {error.filename}, which cannot be read: {error.strerror}.") from None
    except ValueError, x509.InvalidVersion:
        raise ValueError("is not an X.509 certificate in PEM or DER form.") from None


def _load_method(value: object, info: ValidationInfo) -> Method:
    if isinstance(value, Method):
        return value
    if not isinstance(value, (str, PathLike)):
        raise ValueError("must be the path of a method file.")
    try:
        return Method.read(Path(info.context or ".") / value)
    except MethodError as error:
        raise ValueError(f"cannot be used. {error}") from None


def _resolve_path(value: object, info: ValidationInfo) -> Path:
    if not isinstance(value, (str, PathLike)):
        raise ValueError("must be the path of a file.")
    return Path(info.context or ".") / value


def _parse_output_rule(value: object) -> OutputRule:
    try:
        return OutputRule.read(value)
    except OutputRuleError as error:
        raise ValueError(f"cannot be used. {error.why} {error.todo}") from None


def _as_method_section(value: object) -> object:
    """`method = "FILE"` is short for a section with that file."""
    return value if isinstance(value, (Mapping, MethodRule)) or value is None else {"file": value}


_LIST: Final = BeforeValidator(_as_tuple)
_FILLED: Final = Field(min_length=1)

Name: TypeAlias = Annotated[str, _FILLED]
Names: TypeAlias = Annotated[tuple[Name, ...], _FILLED, _LIST]
Id: TypeAlias = Annotated[str, AfterValidator(_parse_id)]
Ids: TypeAlias = Annotated[tuple[Id, ...], _FILLED, _LIST]
Signers: TypeAlias = Annotated[tuple[Annotated[str, _key_validator("signer")], ...], _FILLED, _LIST]
Moment: TypeAlias = Annotated[datetime, PlainValidator(_parse_time)]
Limit: TypeAlias = Annotated[Decimal | date, PlainValidator(_parse_limit)]
Count: TypeAlias = Annotated[int, Field(ge=0)]
Certificates: TypeAlias = Annotated[tuple[Any, ...], PlainValidator(_load_certificates)]


class _Section(FailFastModel):
    model_config = ConfigDict(frozen=True, extra="forbid", strict=True, defer_build=True)


class Trusted(_Section):
    """`[trust]`: the setups, keys and tables that the reader accepts."""

    setups: Annotated[tuple[Annotated[str, AfterValidator(_parse_setup_id)], ...], _FILLED, _LIST] = ()
    contributions: Ids = ()
    logs: Annotated[tuple[Annotated[str, _key_validator("log")], ...], _FILLED, _LIST] = ()
    signers: Signers = ()
    dataset_signers: Annotated[tuple[Annotated[str, AfterValidator(_parse_signer)], ...], _FILLED, _LIST] = ()
    witnesses: Annotated[tuple[Annotated[str, _key_validator("witness")], ...], _FILLED, _LIST] = ()
    timestamp_authorities: Annotated[tuple[Certificates, ...], _FILLED, _LIST] = ()
    sources: Ids = ()

    @property
    def witness_keys(self) -> list[WitnessKey]:
        """The witnesses. A key that is listed twice, under whichever names, counts once."""
        keys = [WitnessKey.parse(each) for each in self.witnesses]
        return [*{each.key.public: each for each in keys}.values()]


class ErrorLimits(_Section):
    """Each value `v` of an approximate column must be proven to within `max_error + max_relative_error * abs(v)`."""

    max_error: Annotated[Decimal, PlainValidator(_parse_error_bound)] | None = None
    max_relative_error: Annotated[Decimal, PlainValidator(_parse_error_bound)] | None = None

    @property
    def has_error_limit(self) -> bool:
        """Whether either key is set."""
        return self.max_error is not None or self.max_relative_error is not None


class Required(ErrorLimits):
    """`[require]`: what every receipt must carry."""

    witnesses: Count | None = None
    timestamp: bool = False
    logged_before: Moment | None = None
    no_legacy: bool = False
    accounted: bool = False


class Allowed(_Section):
    """`[allow]`: exceptions from the strict default."""

    draft: bool = False
    untrusted_setup: bool = False
    authors_numbers: bool = False
    prepared_data: bool = False
    assumed_types: bool = False
    weak: bool = False
    asserted: bool = False
    chosen_splits: bool = False
    label_dependence: bool = False
    rewritten_labels: bool = False
    repeated_rows: bool = False
    rewritten_keys: bool = False
    unbound_sources: bool = False
    unchecked_files: bool = False
    chosen_rows: bool = False
    chosen_order: bool = False
    columns: Names = ()
    formulas: Names = ()

    @property
    def reservations(self) -> frozenset[str]:
        """The names of the reservations that it accepts. `untrusted_setup` means `draft`."""
        names = frozenset[str](name for name in NAMES if getattr(self, name.replace("-", "_")))
        names |= {COLUMN + column for column in self.columns}
        return names | {"draft"} if self.untrusted_setup else names

    def accepts(self, freedoms: Iterable[Freedom]) -> bool:
        """Whether a proven step may leave these choices to its prover."""
        own = {Cause.SPLIT: self.weak or self.chosen_splits, Cause.ASSERTED: self.asserted}
        own[Cause.SLACK] = True  # It is an open risk, and `max_slack` limits it.
        return all(own.get(freedom.cause, self.weak) for freedom in freedoms)


class TableRule(ErrorLimits):
    """`[tables.NAME]`: a table that the receipts must have."""

    id: Id | None = None
    sources: Names = Field(default=(), alias="from")
    signed_by: Signers = ()
    committed_before: Moment | None = None
    min_rows: Count | None = None
    max_rows: Count | None = None
    unchanged_columns: Annotated[tuple[str, ...] | bool, PlainValidator(_parse_columns)] = False
    all_rows: bool = False
    query: Name | None = None

    @model_validator(mode="after")
    def _require_sources(self) -> Self:
        for key in ("unchanged_columns", "all_rows", "query"):
            if getattr(self, key) and not self.sources:
                raise ValueError(f"has {key}, which needs the tables in from.")
        return self


class ModelRule(_Section):
    """`[models.NAME]`: a model that the receipts must have."""

    id: Id | None = None
    signed_by: Signers = ()
    committed_before: Moment | None = None
    trained_on: Names = ()
    features: Names = ()
    fixed_before_test: bool = False
    max_gradient: Annotated[Decimal, PlainValidator(_parse_positive)] | None = None
    max_slack: Annotated[Decimal, PlainValidator(_parse_positive)] | None = None

    @model_validator(mode="after")
    def _check_dependent_keys(self) -> Self:
        if self.fixed_before_test and not (self.id or self.committed_before):
            raise ValueError("has fixed_before_test, which needs an id or committed_before.")
        for key in ("max_gradient", "max_slack"):
            if getattr(self, key) is not None and not self.trained_on:
                raise ValueError(f"has {key}, which needs the tables in trained_on.")
        return self


class Threshold(_Section):
    """Inclusive bounds on a result, or its exact value."""

    min: Limit | None = None
    max: Limit | None = None
    equals: Annotated[Decimal | date | str | bool, PlainValidator(_parse_expected_value)] | None = None

    @model_validator(mode="before")
    @classmethod
    def _require_comparison(cls, value: object) -> object:
        if not isinstance(value, Mapping) or all(each is None for each in value.values()):
            raise ValueError("must say how to compare, such as { min = 0.9 }, { max = 5 } or { equals = 0 }.")
        return value


class ClaimRule(_Section):
    """`[[claims]]`: a statement that must be proven, and thresholds on its results."""

    name: str = ""
    kind: Annotated[str, AfterValidator(_parse_kind)] | None = None
    tables: Names
    columns: Names = ()
    condition: Name | None = None
    group: dict[str, Any] = Field(default_factory=dict)
    parameters: dict[str, Any] = Field(default_factory=dict)
    results: dict[str, Threshold] = Field(default_factory=dict)
    rounding: Annotated[Decimal, PlainValidator(_parse_positive)] | None = None

    @model_validator(mode="after")
    def _require_kind_or_results(self) -> Self:
        if not self.kind and not self.results:
            raise ValueError("needs a kind, or thresholds under results.")
        if self.group and not self.results:
            raise ValueError("has a group, but no thresholds under results.")
        return self

    @property
    def limits_changes(self) -> bool:
        """Whether it has a threshold on a result of the fact `changes`."""
        return not self.results.keys().isdisjoint(("added", "removed", "changed", "changed_values"))

    @model_validator(mode="after")
    def _require_versions_and_key(self) -> Self:
        """With a key of their choice, a sender can count a changed row as one added and one removed."""
        if not self.limits_changes:
            return self
        if len(self.tables) != 2:
            raise ValueError("limits changes, so its tables must be the new one and the old one.")
        limits = (self.results.get(metric) for metric in ("changed", "removed"))
        keeps_every_row = all(limit is not None and 0 in (limit.max, limit.equals) for limit in limits)
        if "on" not in self.parameters and not keeps_every_row:
            raise ValueError('limits changes, so it must name their key, as in parameters.on = ["id"].')
        return self


class SplitRule(_Section):
    """`[[splits]]`: how a test table was drawn from a source, and the tables that must have none of its rows."""

    source: Name
    test: Name
    train: Names = ()
    seed: Annotated[int, Field(ge=0, lt=2**32)] | None = None
    generator: Literal["RandomState", "default_rng"] = "RandomState"
    stratify: Name | None = None
    test_size: Annotated[int | float, PlainValidator(_parse_test_size)] | None = None
    test_start: Count | None = None
    unchanged_columns: Annotated[dict[str, str], PlainValidator(_parse_column_map)] = Field(
        default_factory=dict
    )


Question: TypeAlias = Literal["paired", "parts", "fitted", "label", "columns"]
"""What a reader asks about a delivery, once its files are shown to hold the proven frames."""


class TrailRule(_Section):
    """`[trail]`: what a trail or a delivery must show."""

    steps: Id | None = None
    period: Name | None = None
    answers: Annotated[tuple[Question, ...], _FILLED, _LIST] = ()
    label: Name | None = None


class MethodRule(_Section):
    """`[method]`: the computation that the receipts must prove, and nothing else."""

    file: Annotated[Method, PlainValidator(_load_method)]
    id: Annotated[Name, AfterValidator(lambda text: text.strip().lower() or text)] | None = None
    signed_by: Signers = ()
    timestamped_before: Moment | None = None

    @property
    def confirms_setup(self) -> bool:
        """Whether the reader gave the agreement id, which comes from a contributor to the method's setup."""
        return self.file.setup is not None and self.id == self.file.agreement_id


class EvaluationsRule(_Section):
    """`[evaluations]`: the sender's exported log, which must have no other evaluations on a table."""

    table: Name
    log: Annotated[Path, PlainValidator(_resolve_path)]
    until: Moment | None = None
    max_omitted: Count = 0


class AuditPolicy(_Section):
    """What an audit demands. The empty policy is the strict default."""

    name: str = ""
    method: Annotated[MethodRule | None, BeforeValidator(_as_method_section)] = None
    output_rule: Annotated[OutputRule, PlainValidator(_parse_output_rule)] | None = None
    evaluations: EvaluationsRule | None = None
    trust: Trusted = Field(default_factory=Trusted)
    require: Required = Field(default_factory=Required)
    allow: Allowed = Field(default_factory=Allowed)
    trail: TrailRule = Field(default_factory=TrailRule)
    tables: dict[str, TableRule] = Field(default_factory=dict)
    models: dict[str, ModelRule] = Field(default_factory=dict)
    splits: Annotated[tuple[SplitRule, ...], _FILLED, _LIST] = ()
    claims: Annotated[tuple[ClaimRule, ...], _FILLED, _LIST] = ()

    @property
    def rules_by_name(self) -> dict[str, TableRule | ModelRule]:
        """The rules of its tables and of its models."""
        return {**self.tables, **self.models}

    @property
    def pinned_ids(self) -> set[str]:
        """The ids of tables and models that it gives."""
        return {*self.trust.sources, *(rule.id for rule in self.rules_by_name.values() if rule.id)}

    @property
    def table_names(self) -> list[str]:
        """Every name of a table or a model that it uses."""
        lists = (
            self.rules_by_name,
            self.method.file.outputs if self.method else (),
            *(rule.sources for rule in self.tables.values()),
            *(rule.trained_on for rule in self.models.values()),
            *((rule.source, rule.test, *rule.train) for rule in self.splits),
            *(rule.tables for rule in self.claims),
        )
        return [*dict.fromkeys(name for names in lists for name in names)]

    @property
    def quorum(self) -> int:
        """How many witnesses must have cosigned each receipt; by default all."""
        return len(self.trust.witness_keys) if self.require.witnesses is None else self.require.witnesses

    @model_validator(mode="after")
    def _check_satisfiable(self) -> Self:
        if self.quorum > len(self.trust.witness_keys):
            raise ValueError("require.witnesses is more than the number of keys in trust.witnesses.")
        if self.require.timestamp and not self.trust.timestamp_authorities:
            raise ValueError("require.timestamp needs trust.timestamp_authorities.")
        if self.method and self.method.timestamped_before and not self.trust.timestamp_authorities:
            raise ValueError("method.timestamped_before needs trust.timestamp_authorities.")
        for name, rule in self.tables.items():
            is_claimed = any(claim.tables[0] == name and claim.kind for claim in self.claims)
            if rule.max_rows is not None and not (rule.id or rule.query or rule.all_rows or is_claimed):
                raise ValueError(
                    f"tables.{name} has max_rows, which any table meets after some filter. "
                    "Say how it is made, with query or with a claim about it."
                )
        if self.evaluations and not self.tables.get(self.evaluations.table, TableRule()).id:
            raise ValueError("evaluations.table needs an id under [tables].")
        if self.evaluations and not (len(self.trust.logs) == 1 and self.trust.witnesses):
            raise ValueError("evaluations needs trust.witnesses, and exactly one key in trust.logs.")
        if both := self.tables.keys() & self.models.keys():
            raise ValueError(f"{min(both)} is in both tables and models.")
        dated = self.require.logged_before or any(
            entry.committed_before for entry in self.rules_by_name.values()
        )
        if dated and not (self.trust.timestamp_authorities or self.trust.witnesses):
            raise ValueError("A deadline needs trust.timestamp_authorities or trust.witnesses.")
        return self

    def with_method(self, source: AnyMethod | None) -> AuditPolicy:
        """The policy that demands this method, or its own. Sources get the method's custodians unless it names others.

        Raises:
            MethodError: the method cannot be read.
            PolicyError: the policy names another one.
        """
        given = None if source is None else MethodRule(file=Method.read(source))
        if given and self.method and given.file.id != self.method.file.id:
            raise PolicyError(
                "The policy names another method than the one that was given.", todo="Give only one."
            )
        if (rule := self.method or given) is None:
            return self
        tables = {**self.tables}
        for name, read in rule.file.sources.items():
            own = tables.get(name, TableRule())
            tables[name] = own.model_copy(update={"signed_by": own.signed_by or read.signed_by})
        return self.model_copy(
            update={"output_rule": self.output_rule or rule.file.rule, "method": rule, "tables": tables}
        )

    def allowing(self, allow: Allow) -> AuditPolicy:
        """The policy that also accepts these reservations. Raises `ZkpError` for an unknown name."""
        names = read_allow(allow)
        allowed: dict[str, object] = {name.replace("-", "_"): True for name in names.intersection(NAMES)}
        allowed["columns"] = (*self.allow.columns, *sorted(filter(None, map(column_of, names))))
        return self.model_copy(update={"allow": self.allow.model_copy(update=allowed)})

    def demanding(self, *, steps: str | None = None, period: str | None = None) -> AuditPolicy:
        """The policy that also demands these of a trail. Raises `PolicyError` if it demands others."""
        given = {name: value for name, value in (("steps", steps), ("period", period)) if value is not None}
        for name, value in given.items():
            if not value:
                raise PolicyError(f"--{name} is empty.", todo="Give it a value, or leave it out.")
            if getattr(self.trail, name) not in (None, value):
                raise PolicyError(f"--{name} differs from trail.{name} in the policy.", todo="Give only one.")
        return self.model_copy(update={"trail": self.trail.model_copy(update=given)})

    def _with_dataset_signers(self, signers: Iterable[str]) -> AuditPolicy:
        """The policy that also trusts these keys and domains. Raises `PolicyError` for one that is neither."""
        try:
            known = dict.fromkeys([*self.trust.dataset_signers, *map(parse_signer, signers)])
        except LedgerError as error:
            raise PolicyError(error.what, why=error.why, todo=error.todo) from None
        return self.model_copy(
            update={"trust": self.trust.model_copy(update={"dataset_signers": tuple(known)})}
        )

    @classmethod
    def read(cls, source: AnyPolicy) -> AuditPolicy:
        """Returns the policy in a TOML file, or in a dict of the same shape.

        Raises:
            PolicyError: it is unreadable or invalid; the message says where.
        """
        if isinstance(source, AuditPolicy):
            return source
        if isinstance(source, Mapping):
            called, folder, document = "The policy", None, dict(source)
        elif isinstance(source, (str, PathLike)):
            path = Path(source)
            called, folder, document = f"The policy {path}", path.parent, _read_toml(path)
            document.setdefault("name", path.name)
        else:
            raise PolicyError("A policy is the path of a TOML file, or a dict.")
        try:
            return cls.model_validate(document, context=folder)
        except ValidationError as error:
            raise PolicyError(f"{called} is invalid.", why=_describe_error(error)) from None


AnyPolicy: TypeAlias = str | PathLike[str] | Mapping[str, Any] | AuditPolicy

_SECTIONS: Final[Mapping[str, type[_Section]]] = {
    "method": MethodRule,
    "evaluations": EvaluationsRule,
    "trust": Trusted,
    "require": Required,
    "allow": Allowed,
    "trail": TrailRule,
    "tables": TableRule,
    "models": ModelRule,
    "splits": SplitRule,
    "claims": ClaimRule,
}


def _read_capped(path: Path) -> bytes:
    with path.open("rb") as file:
        return file.read(_MAX_BYTES + 1)


def _read_toml(path: Path) -> dict[str, Any]:
    try:
        data = _read_capped(path)
        if len(data) > _MAX_BYTES:
            raise PolicyError(f"The policy {path} is larger than 1 MiB.", todo="Check the path.")
        text = re.sub("\r\n?", "\n", decode_text(data))
        # tomllib takes a kilobyte for each part of a dotted key, and quadratic space for a long one.
        if text.count(".") > _MAX_DOTS or _DEEP_KEY.search(text):
            raise PolicyError(f"The keys of the policy {path} have too many parts.", todo="Check the path.")
        document = tomllib.loads(text, parse_float=Decimal)
    except OSError as error:
        raise PolicyError(
            f"The policy {path} cannot be read.", why=f"{error.strerror}.", todo="Check the path."
        ) from None
    except UnicodeDecodeError:
        raise PolicyError(f"The policy {path} is not UTF-8 text.", todo="Save it as UTF-8.") from None
    except (ValueError, RecursionError) as error:
        raise PolicyError(
            f"The policy {path} is not valid TOML.", why=f"{error}.", todo=_syntax_hint(str(error), data)
        ) from None
    if not document:
        raise PolicyError(f"The policy {path} is empty.", todo="For the strict default, give no policy.")
    return document


def _syntax_hint(error: str, data: bytes) -> str:
    number = re.search(r"at line (\d+)", error)
    lines = re.split("\r\n|\r|\n", decode_text(data)) if number else []
    line = lines[int(number[1]) - 1] if number else ""
    if any(each in line for each in _TYPOGRAPHIC):
        return 'That line has typographic quotes or spaces: type plain ones, as in "text".'
    if line.startswith("```"):
        return "Remove the lines with ```."
    if "\\" in line:
        return "Write a path with / or in single quotes."
    return "Write a number like 0.9." if re.search(r"\d[,%]\d|\d ?%", line) else ""


def _describe_error(error: ValidationError) -> str:
    """The first error and its location. A misspelt key takes precedence over the missing key that it causes."""
    faults = error.errors(include_input=False, include_url=False)
    first = next((each for each in faults if each["type"] == "extra_forbidden"), faults[0])
    path = first["loc"]
    where = "".join(f" #{each + 1}" if isinstance(each, int) else f".{each}" for each in path).lstrip(".")
    if first["type"] == "extra_forbidden":
        known = _valid_keys(path[:-1])
        hint = _spelling_hint(str(path[-1]), known) or f" The keys here are: {', '.join(known)}."
        return f"{where} is an unknown key.{hint}"
    if first["type"] == "value_error":
        return f"{where} {first['ctx']['error']}".strip()
    return (
        f"{where} {_EXPECTED[first['type']]}." if first["type"] in _EXPECTED else f"{where}: {first['msg']}."
    )


def _valid_keys(path: tuple[int | str, ...]) -> list[str]:
    section = AuditPolicy if not path else Threshold if len(path) > 2 else _SECTIONS[str(path[0])]
    return [field.alias or name for name, field in section.model_fields.items()]
