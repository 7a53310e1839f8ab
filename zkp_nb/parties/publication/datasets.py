"""Chooses the setup of a publication, and the project's datasets that its sources are. Nothing is written.

A source takes a dataset with the same values, and the dataset's name. For example, if "staff.csv" was read into `df`
and committed, the method's source `staff` becomes `df`, since a reader's audit finds a source by its name.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed, quoted
from zkp_nb.errors import LedgerError, VaultError
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.plan.operators import with_renamed_tables
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.parties.publication.setups import SetupChoice, UsableSetup, default_setups, own_setups
from zkp_nb.parties.publication.sources import SourceValues
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.project.kept_datasets import KeptDataset, find_datasets
from zkp_nb.proving.project.publications import PublicationRecord, read_publications
from zkp_nb.srs import table_depth
from zkp_nb.table import ColumnType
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
    """

    setup: UsableSetup | None
    kept: Mapping[str, KeptDataset]
    reasons: Mapping[str, str]
    publications: Sequence[PublicationRecord] = field(default=(), repr=False)

    def public_name(self, source: str) -> str:
        """The name of a source in the published method."""
        return _source_name(self.kept[source].record) if source in self.kept else source

    def sentences(self) -> Iterator[str]:
        """Yields what happens to each source."""
        for source, dataset in self.kept.items():
            yield self._kept_sentence(source, dataset.record)
        for source, reason in self.reasons.items():
            yield f"{fence(source)} gets a new dataset id{f': {reason}' if reason else ''}."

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
    """Takes the setup under which the most sources keep a published id, and then the most keep any id.

    Args:
        rows: the size of setup that the method needs.
        is_remote: a server makes the proofs.
        fresh_id: no source keeps an id.
    """
    setups = default_setups(choice, project, rows)
    default = next(iter(setups), None)
    if fresh_id:
        return DatasetPlan(default, {}, dict.fromkeys(values, "you asked for a fresh one"))
    try:
        found = {name: find_datasets(project, own.digest) for name, own in values.items()}
    except (VaultError, LedgerError, OSError):
        return DatasetPlan(default, {}, dict.fromkeys(values, f"the project {project} cannot be read"))
    if choice == "draft" and any(found.values()):
        setups += own_setups(rows, is_remote=is_remote)
    publications = read_publications(project)
    plans = [_plan_under(setup, method, values, found, publications) for setup in setups]
    best = max(plans, key=_kept_counts, default=None)
    if best and best.kept:
        return best
    return _plan_under(default, method, values, found, publications)


def with_datasets(method: Method, plan: DatasetPlan) -> Method:
    """The author's method, in which each source that keeps an id accepts its dataset."""
    names = {name: plan.public_name(name) for name in method.sources}
    sources = {}
    for name, source in method.sources.items():
        changes: dict[str, object] = {}
        if name in plan.kept and not source.accepts_reading(plan.kept[name].record.reading):
            changes["dataset"] = plan.kept[name].record.id
        if source.prepared:
            inputs = tuple(names[other] for other in source.prepared.inputs)
            changes["prepared"] = source.prepared.model_copy(update={"inputs": inputs})
        sources[names[name]] = source.model_copy(update=changes)
    outputs = method.outputs
    if renames := {old: new for old, new in names.items() if old != new}:
        outputs = {name: with_renamed_tables(template, renames) for name, template in outputs.items()}
    return method._with_fields(sources=sources, outputs=outputs, author_vouches=True)


def _kept_counts(plan: DatasetPlan) -> tuple[int, int]:
    return sum(dataset.is_published for dataset in plan.kept.values()), len(plan.kept)


def _plan_under(
    setup: UsableSetup | None,
    method: Method,
    values: Mapping[str, SourceValues],
    found: Mapping[str, Sequence[KeptDataset]],
    publications: Sequence[PublicationRecord],
) -> DatasetPlan:
    kept: dict[str, KeptDataset] = {}
    reasons = {}
    for name, source in method.sources.items():
        taken = {*method.sources, *method.outputs} - {name}
        taken |= {_source_name(dataset.record) for dataset in kept.values()}
        datasets = sorted(
            found[name], key=lambda own: (not own.is_published, _source_name(own.record) != name)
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
    return DatasetPlan(setup, kept, reasons, publications)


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
        # A declared scale or width could change a figure, or disclose more than the preview says.
        is_usual = dataset.is_published or recorded == own or recorded.kind == own.kind == "text"
        if recorded.rounded or column.name in unmet or not is_usual:
            return f"{subject} has the column {quoted(column.name)} rounded, or in another type"
    return ""


def _change_since(publications: Sequence[PublicationRecord], name: str, values: SourceValues) -> str:
    for publication in reversed(publications):
        files = {source.file for source in publication.sources.values()}
        if not publication.has_fresh_ids and (name in publication.sources or values.file in files):
            return f"its values, as this notebook reads them, differ from those in {fence(publication.title)}"
    return ""


def _source_name(record: DatasetRecord) -> str:
    return split_version(record.name)[0]
