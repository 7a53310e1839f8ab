"""A schema is proven exactly when pandera accepts the frame."""

from __future__ import annotations

import re
from typing import Any

import pandas as pd
import pandera.pandas as pa
import pandera.polars
import polars as pl
import pytest
from pandera.errors import SchemaError, SchemaErrors

import zkp_nb as zkp
from tests.circuits.statements.frames import committed
from zkp_nb.errors import StatementError, StatementFalse

LOANS = pd.DataFrame(
    {
        "id": [1, 2, 3],
        "age": [18, 40, 40],
        "rate": [0.5, None, 1.25],
        "state": ["CA", "NY", "CA"],
        "day": pd.to_datetime(["2024-01-01", "2024-02-01", "2024-03-01"]),
    }
)
Check, Column = pa.Check, pa.Column


def of(name: str, *checks: Any, **options: Any) -> pa.DataFrameSchema:
    return pa.DataFrameSchema({name: Column(checks=[*checks], **options)})


SCHEMAS = [
    *(of("age", check(bound)) for check in (Check.ge, Check.gt, Check.le, Check.lt) for bound in (18, 40)),
    of("age", Check.in_range(18, 40)),
    of("age", Check.in_range(18, 40, include_max=False)),
    of("age", Check.ge(19), Check.ge(0)),
    of("age", Check.isin([18, 40]), Check.isin([40, 41])),
    of("age", Check.ne(40)),
    of("age", Check.eq(40)),
    of("rate", Check.gt(0), nullable=True, dtype=float),
    of("rate", Check.gt(0.5), nullable=True),
    of("rate", Check.gt(0, ignore_na=False), nullable=True),
    of("rate"),
    of("state", Check.isin(["CA", "NY"]), Check.notin(["TX"]), dtype=str),
    of("state", Check.notin(["NY"])),
    of("day", Check.lt(pd.Timestamp("2024-03-01"))),
    of("day", Check.le(pd.Timestamp("2024-03-01"))),
    *(of(name, dtype=dtype) for name in ("age", "state") for dtype in (int, str, bool)),
    *(of(name, unique=True) for name in ("id", "age")),
    *(of("other", required=required) for required in (True, False)),
    *(of("id|age", Check.le(bound), regex=True) for bound in (3, 40)),
    *(pa.DataFrameSchema({"id": Column()}, unique=names) for names in (["age", "state"], ["age"])),
    pa.DataFrameSchema({"id": Column()}, strict=True),
    pa.DataFrameSchema({"age": Column(), "id": Column()}, ordered=True),
    pa.DataFrameSchema(dtype=int),
]


def holds(check: Any, *errors: type[Exception]) -> bool:
    try:
        check()
    except errors:
        return False
    return True


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("schema", SCHEMAS)
def test_we_agree_with_pandera(schema: pa.DataFrameSchema) -> None:
    ours = holds(lambda: zkp.conforms(schema).state(committed(LOANS)), StatementError)
    assert ours == holds(lambda: schema.validate(LOANS), SchemaError, SchemaErrors)


@pytest.mark.filterwarnings("ignore::FutureWarning")  # of pandas 2, in its report of failures
def test_the_error_lists_the_columns_that_pandera_lists():
    schema = pa.DataFrameSchema(
        {
            "id": Column(int, Check.gt(1)),
            "age": Column(int, unique=True),
            "rate": Column(float),
            "state": Column(int, Check.ge(0)),
            "day": Column(),
            "absent": Column(),
        }
    )
    with pytest.raises(SchemaErrors) as theirs:
        schema.validate(LOANS, lazy=True)
    with pytest.raises(StatementFalse, match="5 checks fail") as ours:
        zkp.conforms(schema).state(committed(LOANS))
    listed = {name for name in schema.columns if re.search(rf"\b{name}\b", str(ours.value))}
    assert listed == {"absent", *theirs.value.failure_cases["column"].dropna()}
    assert "day" not in listed


def test_a_model_is_proven(project: zkp.Project) -> None:
    class Loans(pa.DataFrameModel):
        id: int = pa.Field(unique=True)
        age: int = pa.Field(ge=18, le=120)
        rate: float = pa.Field(gt=0, nullable=True)
        state: str = pa.Field(isin=["CA", "NY"])

    receipt = project.prove(LOANS, [zkp.conforms(Loans)], name="loans")
    assert receipt.verify()
    for said in (
        "at least 18, at most 120, never null",
        "one of CA or NY",
        "No value of id",
        "3 of the 3 rows",
    ):
        assert said in receipt.sentence


def test_a_polars_schema() -> None:
    subject = committed(pl.DataFrame({"age": [18, 40]}))

    def state(dtype: Any, low: int) -> Any:
        schema = pandera.polars.DataFrameSchema({"age": pandera.polars.Column(dtype, Check.ge(low))})
        return zkp.conforms(schema).state(subject)

    assert state(pl.Int64, 18).rules[0].low == 18
    assert not holds(lambda: state(pl.Int64, 19), StatementError)
    assert not holds(lambda: state(pl.String, 18), StatementError)


def test_a_check_that_cannot_be_proven_is_never_dropped_silently() -> None:
    schema = of("age", Check(lambda age: age > 99, name="in_range"), Check.le(40))
    with pytest.raises(StatementError, match=r"cannot be proven: in_range of 'age'.*partial=True"):
        zkp.conforms(schema).state(committed(LOANS))
    assert zkp.conforms(schema, partial=True).state(committed(LOANS)).rules[0].high == 40
