from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.integrations.conftest import SECRET
from zkp_nb.cli import run
from zkp_nb.integrations import emit_openlineage
from zkp_nb.integrations.columns import lineage_of


@pytest.fixture
def events(pipeline: Path) -> list[dict[str, Any]]:
    assert run(["export", "openlineage", str(pipeline / "receipts"), "--out", "events.jsonl"]) == 0
    return [json.loads(line) for line in Path("events.jsonl").read_text().splitlines()]


def test_each_step_is_a_run_with_column_lineage(events: list[dict[str, Any]]) -> None:
    done = {each["job"]["name"]: each for each in events if each["eventType"] == "COMPLETE"}
    assert [*done] == ["derive.adults", "derive.scored", "check.scored"]
    assert [each["name"] for each in done["derive.adults"]["inputs"]] == ["loans"]
    facets = done["derive.adults"]["outputs"][0]["facets"]
    (chosen,) = facets["columnLineage"]["dataset"]
    assert (chosen["field"], chosen["transformations"]) == (
        "age",
        [{"type": "INDIRECT", "subtype": "FILTER"}],
    )
    assert facets["zkp_provenance"]["table"]["steps"][0]["status"] == "proven"
    assert "could forge" in facets["zkp_provenance"]["caveats"][0]
    checks = done["check.scored"]["inputs"][0]["inputFacets"]["dataQualityAssertions"]["assertions"]
    assert (checks[0]["assertion"], checks[0]["success"]) == ("confusion", True)
    assert str(SECRET) not in json.dumps(events)


def test_events_fit_the_published_schemas(events: list[dict[str, Any]]) -> None:
    if not (folder := os.environ.get("ZKP_NB_OPENLINEAGE_SPEC")):
        pytest.skip("ZKP_NB_OPENLINEAGE_SPEC does not name the spec folder of an OpenLineage checkout")
    from jsonschema import Draft202012Validator
    from referencing import Registry, Resource

    files = [Path(folder, "OpenLineage.json"), *Path(folder, "facets").glob("*.json")]
    schemas = [json.loads(each.read_text("utf-8")) for each in files]
    registry = Registry().with_resources((each["$id"], Resource.from_contents(each)) for each in schemas)
    checked = set()

    def check(value: Any) -> None:
        if isinstance(value, dict) and (url := value.get("schemaURL") or value.get("_schemaURL")):
            checker = Draft202012Validator.FORMAT_CHECKER
            Draft202012Validator({"$ref": url}, registry=registry, format_checker=checker).validate(value)
            checked.add(url.rpartition("/")[2])
        for each in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
            check(each)

    check(events)
    assert checked >= {"RunEvent", "ColumnLineageDatasetFacet", "DataQualityAssertionsDatasetFacet"}


def test_events_go_through_the_configured_transport(pipeline: Path, events: list[dict[str, Any]]) -> None:
    with pytest.raises(zkp.ZkpError, match="no transport"):
        emit_openlineage(pipeline / "receipts")
    Path("openlineage.yml").write_text("transport: {type: file, log_file_path: sent.jsonl, append: true}")
    emit_openlineage(pipeline / "receipts", datasets={"loans": ("s3://lake", "loans.parquet")})
    sent = [json.loads(line) for line in Path("sent.jsonl").read_text().splitlines()]
    assert [each["run"]["runId"] for each in sent] == [each["run"]["runId"] for each in events]
    read = sent[0]["outputs"][0]["facets"]["columnLineage"]["fields"]["debt"]["inputFields"][0]
    assert (read["namespace"], read["name"]) == ("s3://lake", "loans.parquet")


SALES = pd.DataFrame({"shop": [1, 2, 1], "price": [10, 20, 60], "units": [3, 1, 2]})
SHOPS = pd.DataFrame({"shop": [1, 2], "price": [7, 8]})
QUERY = """SELECT t.price AS rent, SUM(s.price * units) AS total FROM s JOIN t ON s.shop = t.shop
WHERE units > 1 GROUP BY 1"""
CASES = {
    "plan": (
        pd.DataFrame({"rent": [7], "total": [150]}),
        zkp.query(QUERY, s=SALES, t=SHOPS),
        {"rent": "shops.price:IDENTITY", "total": "sales.price:AGGREGATION sales.units:AGGREGATION"},
        "sales.shop:JOIN sales.units:FILTER shops.price:GROUP_BY shops.shop:JOIN",
    ),
    "window": (
        SALES.assign(total=[70, 20, 70])[["units", "total"]],
        zkp.query("SELECT units, SUM(price) OVER (PARTITION BY shop) AS total FROM s", s=SALES),
        {"total": "sales.price:AGGREGATION sales.shop:WINDOW"},
        "",
    ),
    "derive": (
        pd.DataFrame({"store": SALES.shop, "total": SALES.price * SALES.units}),
        zkp.derive(store="shop", total="price * units"),
        {"store": "sales.shop:IDENTITY", "total": "sales.price:TRANSFORMATION sales.units:TRANSFORMATION"},
        "",
    ),
    "flag": (
        SALES.assign(dear=SALES.price > 15),
        zkp.flag("dear", "price > 15"),
        {"dear": "sales.price:TRANSFORMATION", "units": "sales.units:IDENTITY"},
        "",
    ),
    "join": (
        SALES.merge(SHOPS, on="shop"),
        zkp.inner_join(SHOPS, "shop"),
        {"price_x": "sales.price:IDENTITY", "price_y": "shops.price:IDENTITY"},
        "sales.shop:JOIN shops.shop:JOIN",
    ),
    "groups": (
        SALES.groupby("shop", as_index=False).agg(total=("price", "sum")),
        zkp.grouped("shop", total=("price", "sum")),
        {"shop": "sales.shop:IDENTITY", "total": "sales.price:AGGREGATION"},
        "sales.shop:GROUP_BY",
    ),
}


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("case", CASES)
def test_column_lineage(project: zkp.Project, case: str) -> None:
    result, claim, columns, rows = CASES[case]
    project.commit(SALES, "sales")
    project.commit(SHOPS, "shops")
    trace = zkp.trace(project.prove(result, [claim], name="result", parents=SALES))
    lineage = lineage_of(trace.table("result"), trace.records)

    def written(reads: Any) -> str:
        return " ".join(sorted(f"{trace.names[it.table]}.{it.column}:{it.role}" for it in reads))

    assert {name: written(lineage.columns[name]) for name in columns} == columns
    assert written(lineage.rows) == rows


def test_an_asserted_step_has_no_column_lineage(project: zkp.Project) -> None:
    trace = zkp.trace(
        project.prove(SALES**5 % 97, name="mixed", parents=SALES, code="mixed = scramble(sales)")
    )
    assert trace.table("mixed").grade == "asserted"
    assert lineage_of(trace.table("mixed"), trace.records) is None


def test_every_released_kind_of_step_has_column_lineage() -> None:
    files = sorted((Path(__file__).parents[1] / "compatibility" / "v1" / "receipts").glob("*.zkp"))
    tables = [(table, trace) for trace in map(zkp.trace, files) for table in trace.results]
    assert len(tables) > 50
    for table, trace in tables:
        lineage = lineage_of(table, trace.records)
        assert [*lineage.columns] == [each.name for each in table.record.columns]
        assert {read.table for reads in lineage.columns.values() for read in reads} <= {*table.parents}
