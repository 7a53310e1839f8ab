"""The rates and impact ratios of a bias audit under New York City's Local Law 144 (6 RCNY 5-301).

applicants.csv has a row for each person whom the tool assessed: `sex` (men, women or unknown_sex), `race` (one of RACES
or unknown_race), and an `outcome` (selected or not_selected), a `score`, or both.
"""

import pandas as pd

MIN_PERCENT = 0  # A category with a smaller share of all applicants is left out of the impact ratios.

RACES = ["hispanic", "white", "black", "pacific_islander", "asian", "native_american", "two_or_more"]
RATES = {"selected": "selection", "above_median": "scoring"}


def impact_ratios(known: pd.DataFrame, keys: list[str], everyone: int) -> pd.DataFrame:
    """Each category's rates, and their ratios to the highest."""
    events = [event for event in RATES if event in known.columns]
    table = known.assign(applicants=1).groupby(keys, as_index=False)[["applicants", *events]].sum()
    for event in events:
        rate = table[event] / table["applicants"]
        compared = rate.where(100 * table["applicants"] >= MIN_PERCENT * everyone)
        table[f"{RATES[event]} %"] = (100 * rate).round(1)
        table[f"{RATES[event]} impact ratio"] = (compared / compared.max()).round(3)
    return table.drop(columns="above_median", errors="ignore")


def main() -> None:
    people = pd.read_csv("applicants.csv")
    assert people["sex"].isin(["men", "women", "unknown_sex"]).all(), "every label of sex is declared"
    assert people["race"].isin([*RACES, "unknown_race"]).all(), "every label of race is declared"
    has_sex, has_race = people["sex"] != "unknown_sex", people["race"] != "unknown_race"
    sample: dict[str, float] = {
        "applicants": len(people),
        "unknown_sex": (~has_sex).sum(),
        "unknown_race": (~has_race).sum(),
        "unknown_sex_or_race": (~(has_sex & has_race)).sum(),
    }
    if "outcome" in people.columns:
        assert people["outcome"].isin(["selected", "not_selected"]).all(), (
            "every label of outcome is declared"
        )
        people["selected"] = (people["outcome"] == "selected").astype(int)
    if "score" in people.columns:
        assert people["score"].notna().all(), "everyone has a score"
        sample["median_score"] = median_score = people["score"].median()
        people["above_median"] = (people["score"] > median_score).astype(int)

    everyone = len(people)
    impact_ratios(people[has_sex], ["sex"], everyone).to_csv("by_sex.csv", index=False)
    impact_ratios(people[has_race], ["race"], everyone).to_csv("by_race.csv", index=False)
    impact_ratios(people[has_sex & has_race], ["sex", "race"], everyone).to_csv("by_both.csv", index=False)
    pd.DataFrame([sample]).to_csv("sample.csv", index=False)


if __name__ == "__main__":
    main()
