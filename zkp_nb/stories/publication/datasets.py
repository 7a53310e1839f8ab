"""Chooses the setup of a publication, and the project's datasets that its sources are. Nothing is written.

A source takes a dataset with the same values, and the dataset's name. For example, if "staff.csv" was read into `df`
and committed, the method's source `staff` becomes `df`, since a reader's audit finds a source by its name.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed, quoted
from zkp_nb.errors import LedgerError, VaultError
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.plan.operators import with_renamed_tables
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.project.kept_datasets import KeptDataset, find_datasets
from zkp_nb.proving.project.places import plain_path
from zkp_nb.proving.project.publications import PublicationRecord, read_publications
from zkp_nb.signing.setups import (
    SetupChoice,
    UsableSetup,
    default_setups,
    own_setups,
    signers_setups,
)
from zkp_nb.signing.source_values import SourceValues, has_usual_type
from zkp_nb.srs import table_depth
from zkp_nb.stories.publication.signed_datasets import SignedDatasets
from zkp_nb.table import ColumnType
from zkp_nb.verification.auditing.signed_data import whole_statement
from zkp_nb.verification.auditing.versions import split_version

_MAX_SOURCE_NAME: Final = 180
_MAX_TITLES: Final = 4


@dataclass(frozen=True)
class DatasetPlan:
    """How the sources of a method become datasets.

    Attributes:
        setup: None if one has to be downloaded or made.
        kept: for each source that keeps an id, its dataset.
        reasons: for each other source, why it gets a new id; "" if the project has never seen it.
        publications: the earlier ones of the project.
        signatures: for each source that carries any, the statements on its dataset.
        unsigned: for each source that was signed and carries no signature here, why.
    """

    setup: UsableSetup | None
    kept: Mapping[str, KeptDataset]
    reasons: Mapping[str, str]
    publications: Sequence[PublicationRecord] = field(default=(), repr=False)
    signatures: Mapping[str, Sequence[SignerStatement]] = field(default_factory=dict)
    unsigned: Mapping[str, str] = field(default_factory=dict)

    @property
    def signed_terms(self) -> tuple[str, str]:
        """The organisation and the period that all signatures state; "" for one on which they differ."""
        statements = [statement for statements in self.signatures.values() for statement in statements]
        organisations = {statement.organisation for statement in statements}
        periods = {statement.period for statement in statements}
        organisation = organisations.pop() if len(organisations) == 1 else ""
        period = periods.pop() if len(periods) == 1 else ""
        return organisation, period

    def public_name(self, source: str) -> str:
        """The name of a source in the published method."""
        return _source_name(self.kept[source].record) if source in self.kept else source

    def sentences(self) -> Iterator[str]:
        """Yields what happens to each source."""
        for source, dataset in self.kept.items():
            yield self._kept_sentence(source, dataset.record)
        for source, reason in self.reasons.items():
            yield f"{fence(source)} gets a new dataset id{f': {reason}' if reason else ''}."

    def signature_sentences(self) -> Iterator[str]:
        """Yields all that the signatures add to the story."""
        for source, statements in self.signatures.items():
            for statement in statements:
                yield whole_statement(self.public_name(source), statement)
        if any(self.signed_terms):
            yield "The story takes the signer's organisation and period, unless you give your own."

    def loss_sentences(self) -> Iterator[str]:
        """Yields why a source that the author may take for signed is not."""
        for source, reason in self.unsigned.items():
            yield f"{fence(source)} carries NO signature: {reason}. To have it signed, ask a signer."

    def _kept_sentence(self, source: str, record: DatasetRecord) -> str:
        sentence = f"{fence(source)} keeps the dataset id {record.id[:12]}"
        if record.name != source:
            sentence += f", and its name {fence(record.name)}"
        sentence += f". Its public record says that it was committed on {record.created[:10]}"
        if record.source:
            sentence += f", from {record.source}"
        titles = dict.fromkeys(
            fence(publication.title)
            for publication in self.publications
            if any(used.dataset == record.id for used in publication.sources.values())
        )
        if titles:
            sentence += f". It was published in {listed(first_few(list(titles), _MAX_TITLES))}"
        return f"{sentence}."


def plan_datasets(
    method: Method,
    values: Mapping[str, SourceValues],
    project: Path,
    choice: SetupChoice,
    rows: int,
    *,
    is_remote: bool,
    fresh_id: bool,
) -> DatasetPlan:
    """Takes the setup under which the most sources are signed, then keep a published id, and then keep any id.

    Args:
        rows: the size of setup that the method needs.
        is_remote: a server makes the proofs.
        fresh_id: no source keeps an id.
    """
    setups = default_setups(choice, project, rows)
    default = next(iter(setups), None)
    signed = SignedDatasets(project)
    try:
        found = {name: find_datasets(project, own.digest) for name, own in values.items()}
    except VaultError, LedgerError, OSError:
        return DatasetPlan(default, {}, dict.fromkeys(values, f"the project {project} cannot be read"))
    if choice == "draft" and any(found.values()):
        setups += own_setups(rows, is_remote=is_remote)
        setups += signers_setups(project, rows)
    if fresh_id:
        plan = DatasetPlan(default, {}, dict.fromkeys(values, "you asked for a fresh one"))
    else:
        publications = read_publications(project)
        plans = [_plan_under(setup, method, values, found, publications, signed) for setup in setups]
        # The maker of a setup could forge a story, unless a signature in it requires the author's seal.
        plans = [plan for plan in plans if plan.signatures or not (plan.setup and plan.setup.is_signers)]
        best = max(plans, key=_kept_counts, default=None)
        plan = (
            best if best and best.kept else _plan_under(default, method, values, found, publications, signed)
        )
    unsigned = {}
    for name, source in method.sources.items():
        if name not in plan.signatures:
            obstacle = (
                "you asked for a fresh id"
                if fresh_id
                else _signed_obstacle(signed, found[name], source, values[name])
            )
            cause = signed.why_lost(name, values[name].file, found[name], obstacle, choice, rows)
            if cause or (plan.signatures and not source.prepared):
                unsigned[name] = cause or "nobody has signed it, so a check that requires the signer fails"
    return replace(plan, unsigned=unsigned)


def _signed_obstacle(
    signed: SignedDatasets, datasets: Sequence[KeptDataset], source: MethodSource, values: SourceValues
) -> str:
    obstacles = [
        _obstacle(dataset, source, values, ()) for dataset in datasets if signed.statements_on(dataset)
    ]
    return obstacles[0] if obstacles and all(obstacles) else ""


def with_datasets(method: Method, plan: DatasetPlan) -> Method:
    """The author's method, in which each source that keeps an id names its dataset, with any signatures."""
    names = {name: plan.public_name(name) for name in method.sources}
    sources = {}
    for name, source in method.sources.items():
        changes: dict[str, object] = {}
        if name in plan.kept:
            changes["dataset"] = plan.kept[name].record.id
            changes["signatures"] = tuple(plan.signatures.get(name, ()))
        if source.prepared:
            inputs = tuple(names[other] for other in source.prepared.inputs)
            changes["prepared"] = source.prepared.model_copy(update={"inputs": inputs})
        sources[names[name]] = source.model_copy(update=changes)
    outputs = method.outputs
    if renames := {old: new for old, new in names.items() if old != new}:
        outputs = {name: with_renamed_tables(template, renames) for name, template in outputs.items()}
    return method._with_fields(sources=sources, outputs=outputs, author_vouches=True)


def with_dataset_ids(method: Method, datasets: Mapping[str, KeptDataset]) -> Method:
    """The method in which each source accepts only its dataset.

    An article's id then fixes its data. Without that, an author could sign a second table for the same article, and
    answer a question from it.
    """
    sources = {
        name: source.model_copy(update={"dataset": datasets[name].record.id})
        for name, source in method.sources.items()
    }
    return method._with_fields(sources=sources)


def _kept_counts(plan: DatasetPlan) -> tuple[int, int, int]:
    published = sum(dataset.is_published for dataset in plan.kept.values())
    return len(plan.signatures), published, len(plan.kept)


def _plan_under(
    setup: UsableSetup | None,
    method: Method,
    values: Mapping[str, SourceValues],
    found: Mapping[str, Sequence[KeptDataset]],
    publications: Sequence[PublicationRecord],
    signed: SignedDatasets,
) -> DatasetPlan:
    kept: dict[str, KeptDataset] = {}
    reasons = {}
    for name, source in method.sources.items():
        taken = {*method.sources, *method.outputs} - {name}
        taken |= {_source_name(dataset.record) for dataset in kept.values()}
        datasets = sorted(
            found[name],
            key=lambda own: (
                -len(signed.statements_on(own)),
                not own.is_published,
                _source_name(own.record) != name,
            ),
        )
        obstacles = {own.record.id: _obstacle(own, source, values[name], taken) for own in datasets}
        fitting = [dataset for dataset in datasets if not obstacles[dataset.record.id]]
        usable = [dataset for dataset in fitting if setup and dataset.record.srs_id == setup.srs_id]
        if usable:
            kept[name] = usable[0]
        elif fitting:
            reasons[name] = (
                "its values were committed under another trusted setup, or one of another size, "
                "and an id belongs to one setup"
            )
        elif datasets:
            reasons[name] = obstacles[datasets[0].record.id]
        else:
            reasons[name] = _change_since(publications, name, values[name])
    signatures = {name: statements for name in kept if (statements := signed.statements_on(kept[name]))}
    return DatasetPlan(setup, kept, reasons, publications, signatures)


def _obstacle(
    dataset: KeptDataset, source: MethodSource, values: SourceValues, taken: Collection[str]
) -> str:
    """Why a dataset with the values of a source cannot be that source; "" if it can."""
    record = dataset.record
    name = _source_name(record)
    subject = f"the dataset {fence(record.name)}"
    if name in taken or len(name) > _MAX_SOURCE_NAME:
        return f"the name of {subject} is too long, or is that of another table in this publication"
    if record.partitions or record.depth != table_depth(record.n_rows):
        return f"{subject} is in partitions, or in the layout of an earlier release"
    if record.is_padded != Policy.from_environment().pads_sources:
        return f"{subject} {'hides' if record.is_padded else 'shows'} its row count, unlike this publication"
    if [column.name for column in record.data_columns] != list(values.types):
        return f"{subject} hides the names of some columns"
    kinds = {column.name: column.type["kind"] for column in record.data_columns}
    unmet = dict(source.unmet_columns(kinds))
    own_types = values.padded_types if record.is_padded else values.types
    for column in record.data_columns:
        recorded, own = ColumnType.from_json(column.type), own_types[column.name]
        is_usual = dataset.is_published or has_usual_type(recorded, own)
        if recorded.rounded or column.name in unmet or not is_usual:
            return f"{subject} has the column {quoted(column.name)} rounded, or in another type"
    return ""


def _change_since(publications: Sequence[PublicationRecord], name: str, values: SourceValues) -> str:
    for publication in reversed(publications):
        files = {plain_path(source.file) for source in publication.sources.values()}
        if not publication.has_fresh_ids and (
            name in publication.sources or plain_path(values.file) in files
        ):
            return f"its values, as this notebook reads them, differ from those in {fence(publication.title)}"
    return ""


def _source_name(record: DatasetRecord) -> str:
    return split_version(record.name)[0]
