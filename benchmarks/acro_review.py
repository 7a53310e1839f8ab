"""Compares the handover's review with ACRO's defaults: python benchmarks/acro_review.py ACRO_CHECKOUT

The tables are those that ACRO's demonstration and tests make from its two data sets, and some further ones.
ACRO needs pandas 2. It counts rows, so the review runs both with a person in each row and with its own inference.
"""

from __future__ import annotations

import json
import logging
import sys
from contextlib import chdir
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory

import pandas as pd

from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.stories.methods.checks.review import review_method
from zkp_nb.stories.methods.making.scripts import make_method

GRANTS = [
    "crosstab(df.year, df.grant_type)",
    "crosstab(df.year, df.grant_type, margins=True)",
    "crosstab(df.status, df.grant_type)",
    "crosstab([df.year, df.survivor], [df.grant_type, df.status], margins=True)",
    "crosstab([df.year, df.survivor], df.grant_type, values=df.inc_activity, aggfunc='sum')",
    "crosstab(df.year, df.survivor, values=df.inc_grants, aggfunc='sum')",
    "crosstab(df.year, df.grant_type, values=df.inc_grants, aggfunc='mean')",
    "crosstab(df.year, df.grant_type, values=df.inc_grants, aggfunc='mean', margins=True)",
    "crosstab(df.survivor, df.grant_type, values=df.inc_grants, aggfunc=['mean', 'std'])",
    "pivot_table(df, index=['grant_type', 'survivor'], columns='year', values='inc_grants', aggfunc='sum')",
    "pivot_table(df, index=['grant_type'], columns=['year'], values=['inc_grants'], aggfunc=['mean', 'std'])",
    "pivot_table(df, index=['grant_type'], values=['inc_grants'], aggfunc=['mean', 'sum'])",
    "pivot_table(df, index=['grant_type'], values=['inc_grants'], aggfunc=['mean', 'std'])",
    # Further ones
    "crosstab(df.year, df.survivor)",
    "pivot_table(df, index=['year'], values=['inc_grants'], aggfunc='median')",
    "pivot_table(df, index=['year'], values=['inc_grants'], aggfunc='max')",
    "pivot_table(df, index=['year'], values=['inc_grants'], aggfunc='min')",
]
NURSERY = [
    "crosstab(df.recommend, df.parents)",
    "crosstab([df.parents, df.finance], df.recommend, values=df.children, aggfunc='mean', margins=True)",
    # A further one
    "crosstab(df.finance, df.parents)",
]


def compare(frame: pd.DataFrame, calls: list[str]) -> None:
    """Prints both verdicts on each table."""
    frame.to_csv("data.csv", index=False)
    frame = pd.read_csv("data.csv")
    # In the dummy data, all combinations of categories occur.
    dummy = {
        name: frame[name].sample(frac=1, random_state=seed, ignore_index=True)
        for seed, name in enumerate(frame)
    }
    pd.DataFrame(dummy).to_csv("data.csv", index=False)
    sources = ["import pandas as pd\ndf = pd.read_csv('data.csv')", *(f"pd.{call}" for call in calls)]
    cells = [{"cell_type": "code", "source": source} for source in sources]
    Path("job.ipynb").write_text(json.dumps({"cells": cells}))
    # Otherwise a table with a rare category might not reach the review.
    names = tuple(f"cell_{number}" for number in range(2, len(sources) + 1))
    method = make_method(
        Script("job.ipynb", Path.cwd(), shown=ShownOptions(True, with_rows=names)), check=False
    ).method
    assert method.notebook
    reviews = [review_method(method, {"data": frame}, person=person) for person in ("each-row", ())]
    for call, result in zip(calls, method.notebook.results(), strict=True):
        print(f"{call}\n  ACRO: {acro_verdict(frame, call)}")
        for review in reviews if result.outputs else ():
            kinds = [finding.kind for finding in review.findings if finding.result == result.name]
            print(f"  {review.assumptions[0]} Findings: {', '.join(kinds) or 'none'}")
        if not result.outputs:
            print(f"  Not compiled: {result.reason}")


def acro_verdict(frame: pd.DataFrame, call: str) -> str:
    """ACRO's status and summary."""
    session = import_module("acro").ACRO()
    try:
        eval(f"session.{call}", {"session": session, "df": frame.copy()})  # noqa: S307
    except (ValueError, KeyError) as error:
        return f"refused: {error}"
    record = session.results.get_index(0)
    return " ".join([record.status, *record.summary.split()])


def main(checkout: Path) -> None:
    """Compares all tables."""
    sys.path.insert(0, str(checkout))
    logging.disable(logging.WARNING)
    nursery = pd.read_stata(checkout / "data/nursery_dataset.dta")
    nursery["children"] = pd.to_numeric(nursery["children"].astype(str).replace("more", "4"))
    with TemporaryDirectory() as folder, chdir(folder):
        compare(pd.read_stata(checkout / "data/test_data.dta"), GRANTS)
        compare(nursery, NURSERY)


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve())
