"""The tables of variables that are chosen as outputs. The same code runs on stand-ins and on real values."""

from __future__ import annotations

from typing import Any


def variable_path(name: str) -> str:
    """The file of a variable."""
    return f"out/{name}.csv"


def model_decimals(results: Any, column: str) -> int:
    """The decimals that the summary of a fitted model shows in a column of `model_table`."""
    return 4 if column == "coef" or hasattr(type(results), "tstats") else 3


def model_table(results: Any) -> Any:
    """The coefficients of a fitted model of statsmodels or linearmodels, with the digits of its summary."""
    limits = results.conf_int()
    if hasattr(type(results), "tstats"):
        estimates = {"std_err": results.std_errors, "statistic": results.tstats, "p_value": results.pvalues}
        estimates |= {"ci_lower": limits["lower"], "ci_upper": limits["upper"]}
        return results.params.to_frame("coef").assign(**estimates).round(4).rename_axis("term")
    columns = {"std_err": results.bse, "statistic": results.tvalues, "p_value": results.pvalues}
    columns |= {"ci_lower": limits[0], "ci_upper": limits[1]}
    table = results.params.round(4).to_frame("coef")
    return table.assign(**{name: column.round(3) for name, column in columns.items()}).rename_axis("term")
