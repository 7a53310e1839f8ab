"""A code that looks like a login or a name is a person's, unless something says that it belongs to goods."""

import numpy as np
import pandas as pd
import pytest

from zkp_nb.proving.disclosure.identifiers import identifiers_of
from zkp_nb.table import from_frame


@pytest.mark.parametrize(
    ("heading", "is_personal"), [("p_brand", False), ("Manufacturer", False), ("x", True)]
)
def test_a_brand_is_nobody(heading, is_personal):
    table = from_frame(pd.DataFrame({heading: [f"Mark#{11 + row % 25}" for row in range(2000)]}))
    assert identifiers_of(table).names_people(heading) == is_personal


PACKAGES = [
    f"{size} {kind}"
    for size in ("Small", "Medium", "Large", "Jumbo")
    for kind in ("Box", "Bag", "Can", "Jar", "Drum")
]
GIVEN = [
    "Minjun",
    "Seoyeon",
    "Jiho",
    "Haeun",
    "Doyun",
    "Jiwoo",
    "Siwoo",
    "Sua",
    "Yejun",
    "Jia",
    "Juwon",
    "Hayun",
]


def names_people(texts, heading="x", rows=2000, attribute=None):
    random = np.random.default_rng(1)
    frame = pd.DataFrame({heading: np.resize(texts, rows), "amount": random.integers(0, 500, rows)})
    if attribute:
        frame["other"] = frame[heading].map(attribute)
    return identifiers_of(from_frame(frame)).names_people(heading)


def test_all_combinations_of_a_few_words_are_kinds_of_things():
    assert not names_people(PACKAGES)


@pytest.mark.parametrize(
    "names",
    [
        pytest.param([f"Dr {name}" for name in GIVEN], id="one title"),
        pytest.param([f"{title} {name}" for title in ("Mr", "Mrs") for name in GIVEN], id="couples"),
        pytest.param(
            [f"{surname} {name}" for surname in ("Kim", "Lee", "Park") for name in GIVEN][:-1],
            id="three surnames",
        ),
        pytest.param([*PACKAGES, "Mary Ann Lee"], id="mixed"),
    ],
)
def test_names_that_share_words_are_people(names):
    assert names_people(names)


@pytest.mark.parametrize(
    "evidence",
    [{"heading": "Approved by"}, {"rows": 60}, {"attribute": len}],
    ids=["role", "rare", "attribute"],
)
def test_other_evidence_outweighs_the_combinations(evidence):
    assert names_people(PACKAGES, **evidence)
