"""Builds the OpenLineage events. Importing it needs the extra `openlineage`."""

from __future__ import annotations

import uuid
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

import attrs
from openlineage.client.event_v2 import InputDataset, Job, OutputDataset, Run, RunEvent, RunState
from openlineage.client.facet_v2 import (
    DatasetFacet,
    column_lineage_dataset,
    data_quality_assertions_dataset,
    dataset_version_dataset,
    documentation_job,
    output_statistics_output_dataset,
    schema_dataset,
)

from zkp_nb.integrations.columns import DIRECT, Read, lineage_of
from zkp_nb.integrations.evidence import Evidence
from zkp_nb.integrations.summary import line_of, table_document, type_of
from zkp_nb.util.version import package_version
from zkp_nb.verification.edges import ProvenanceEdge
from zkp_nb.verification.provenance.tables import Table

_RUNS: Final = uuid.uuid5(uuid.NAMESPACE_URL, "urn:zkp-nb:openlineage:run")


@attrs.define
class ProvenanceFacet(DatasetFacet):
    """The custom facet `zkp_provenance`: what receipts say about a table, and how far that is proven."""

    table: dict[str, Any]
    caveats: list[str]


class RunEvents:
    """The events of some evidence, parents first."""

    def __init__(self, evidence: Evidence, namespace: str, datasets: Mapping[str, tuple[str, str]]) -> None:
        self._evidence, self._namespace = evidence, namespace
        self._tables = {each.id: each for each in evidence.trace.tables}
        self._places = {each.id: (namespace, each.name) for each in self._tables.values()}
        self._places |= {evidence.trace.table(name).id: place for name, place in datasets.items()}
        self._producer = f"pkg:pypi/zkp-nb@{package_version()}"

    def __iter__(self) -> Iterator[RunEvent]:
        # The parts of a split come from one run.
        runs: dict[tuple[ProvenanceEdge, ...], list[Table]] = defaultdict(list)
        for table in self._tables.values():
            runs[table.steps].append(table)
        for steps, made in runs.items():
            if steps:
                inputs = [self._input(self._tables[each]) for each in made[0].parents]
                yield from self._run("derive", made, steps, inputs, [*map(self._output, made)])
        for table in self._tables.values():
            if table.facts:
                yield from self._run("check", [table], table.facts, [self._input(table, checked=True)], [])

    def _run(
        self,
        verb: str,
        about: Sequence[Table],
        edges: Sequence[ProvenanceEdge],
        inputs: list[InputDataset],
        outputs: list[OutputDataset],
    ) -> Iterator[RunEvent]:
        text = "\n".join(map(line_of, edges))
        described = documentation_job.DocumentationJobFacet(text, producer=self._producer)
        name = f"{verb}.{'+'.join(each.name for each in about)}"
        for state in (RunState.START, RunState.COMPLETE):
            yield RunEvent(
                eventType=state,
                eventTime=max(each.record.created for each in about),
                producer=self._producer,
                run=Run(str(uuid.uuid5(_RUNS, " ".join([self._namespace, *(it.id for it in about), text])))),
                job=Job(self._namespace, name, {"documentation": described}),
                inputs=inputs,
                outputs=outputs,
            )

    def _input(self, table: Table, *, checked: bool = False) -> InputDataset:
        facets: dict[str, Any] = {}
        if checked:
            module = data_quality_assertions_dataset
            assertions = [
                module.Assertion(it.kind or "asserted", it.proven, description=line_of(it))
                for it in table.facts
            ]
            facets["dataQualityAssertions"] = module.DataQualityAssertionsDatasetFacet(
                assertions, producer=self._producer
            )
        return InputDataset(*self._places[table.id], facets=self._facets(table), inputFacets=facets)

    def _output(self, table: Table) -> OutputDataset:
        facets = self._facets(table)
        if lineage := lineage_of(table, self._evidence.trace.records):
            facets["columnLineage"] = column_lineage_dataset.ColumnLineageDatasetFacet(
                {
                    name: column_lineage_dataset.Fields(self._fields(it))
                    for name, it in lineage.columns.items()
                },
                self._fields(lineage.rows),
                producer=self._producer,
            )
        size = output_statistics_output_dataset.OutputStatisticsOutputDatasetFacet(
            rowCount=None if table.record.is_padded else table.rows, producer=self._producer
        )
        return OutputDataset(*self._places[table.id], facets=facets, outputFacets={"outputStatistics": size})

    def _facets(self, table: Table) -> dict[str, Any]:
        fields = [
            schema_dataset.SchemaDatasetFacetFields(each.name, type_of(each).describe())
            for each in table.record.columns
        ]
        return {
            "schema": schema_dataset.SchemaDatasetFacet(fields, producer=self._producer),
            "version": dataset_version_dataset.DatasetVersionDatasetFacet(table.id, producer=self._producer),
            "zkp_provenance": ProvenanceFacet(
                table_document(table), [*self._evidence.caveats], producer=self._producer
            ),
        }

    def _fields(self, reads: Iterable[Read]) -> list[column_lineage_dataset.InputField]:
        roles: dict[tuple[str, str], list[column_lineage_dataset.Transformation]] = defaultdict(list)
        for table, column, role in sorted(reads):
            kind = "DIRECT" if role in DIRECT else "INDIRECT"
            roles[table, column].append(column_lineage_dataset.Transformation(kind, role))
        return [
            column_lineage_dataset.InputField(*self._places[table], column, transformations)
            for (table, column), transformations in roles.items()
        ]
