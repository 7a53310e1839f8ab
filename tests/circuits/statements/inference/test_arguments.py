"""Claims called with wrong arguments: sentences that say what to write."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements.frames import Case, committed
from zkp_nb.errors import StatementError
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.inference.origin import strongest

FRAME = pd.DataFrame({"shop": ["a", "b", "a"], "price": [1.5, 2.5, 9.0]})


@pytest.mark.parametrize(
    ("wrong", "said"),
    [
        (lambda: zkp.mean(["price", "qty"]), "given a list. Write mean('price', 'qty')."),
        (lambda: zkp.unique(["a", "b"]), "Write unique('a', 'b')."),
        (lambda: zkp.quantile("price", [0.25, 0.75]), "Write quantile('price', 0.25, 0.75)."),
        (lambda: zkp.quantile("price", None), "takes a number or text as `shares`, and was given None."),
        (lambda: zkp.median(["a", "b"]), "Write median('a'), and a claim of its own for each other."),
        (lambda: zkp.sample(7), "`sample` takes text as `seed`, and was given a number. It is written sample(seed)"),
        (lambda: zkp.sample_rows(9, 3, 7), "takes text as `seed`"),
        (lambda: zkp.one_hot("shop", "category"), "takes a dictionary with text for each key as `flags`, and"),
        (lambda: zkp.confusion("shop", "price", known={"shop": 1.5}), "with a list for each key as `known`, and"),
        (lambda: zkp.histogram("price", 5), "`histogram` takes a list as `edges`, and was given a number."),
        (lambda: zkp.quantile("price", 0.5, method="mean"), 'takes "linear" or "nearest-rank" as `method`'),
        (lambda: zkp.filter(FRAME.price > 5), "takes text or a predicate as `predicate`, and was given a `Series`"),
        (lambda: zkp.choose("x", ("price > 1",)), "`choose` takes a pair as `cases`, and was given a tuple."),
        (lambda: zkp.derive(total=5), "takes text or a formula of `col` as `formulas`"),
        (lambda: zkp.lag("price", 1.5), "takes a whole number as `periods`"),
        (lambda: zkp.histogram("price"), "argument: 'edges'. It is written histogram(column, edges)"),
        (lambda: zkp.group_rates("shop", "price").state(committed(FRAME, "f")), "'price' is"),
        (lambda: zkp.grouped([], total=("price", "sum")), "No column to group by is given."),
        (lambda: zkp.with_totals([], total=("price", "sum")), "No column to group by is given."),
        (lambda: zkp.grouped("shop", p=("price", float("nan"))), "'p' is not an aggregate that can be proven."),
        (lambda: zkp.pivot([], "shop", "price"), "No column to group by is given."),
        (lambda: zkp.scaled("price", divide=np.timedelta64(5, "s")), "a divisor or a bound is not a finite number."),
        (lambda: zkp.lag("price", np.timedelta64(1, "D")), "takes a whole number as `periods`"),
    ],
)  # fmt: skip
def test_wrong_arguments_get_a_sentence(wrong: Callable[[], object], said: str) -> None:
    with pytest.raises(StatementError) as caught:
        wrong()
    assert said in str(caught.value)


def test_what_numpy_and_pandas_hold_is_an_argument() -> None:
    zkp.histogram("price", np.linspace(0, 10, 3))
    zkp.opening(FRAME.index[:2], "price")
    zkp.opening(np.int64(1)).state(committed(FRAME[["price"]]))  # type: ignore[arg-type]
    child = committed(FRAME[["price"]].shift(1), "later", [committed(FRAME[["price"]])])
    Case(zkp.lag("price", np.int64(1)), child)  # type: ignore[arg-type]
    zkp.group_by(FRAME.columns[:1], known={"shop": FRAME.shop.unique()})
    zkp.group_by("shop", known=FRAME)  # type: ignore[arg-type]
    zkp.group_rates("shop", "price > 2", known=FRAME)  # type: ignore[arg-type]
    zkp.replace("shop", pd.Series({"a": "b"}))  # type: ignore[arg-type]
    zkp.value_counts("shop", (each for each in "ab"))


WIDE = pd.DataFrame({f"c{at}": [1.23, 2.34] for at in range(70)})
KEY = ["c0", "c1", "c2", "c3", "c4"]


@pytest.mark.parametrize(
    ("claim", "frame", "said"),
    [
        (zkp.quantile("c0", *(at / 16 for at in range(17))), WIDE, "at most 16 entries as `points`, and not 17"),
        (zkp.unique(*KEY), WIDE, "at most 4 entries as `columns`, and not 5"),
        (zkp.determines(KEY, "c5"), WIDE, "at most 4 entries as `columns`, and not 5"),
        (zkp.contains(dict.fromkeys(WIDE, 1.23)), WIDE, "at most 64 entries as `columns`, and not 70"),
        (zkp.rounded(digits=1), WIDE.round(1), "at most 64 entries as `columns`, and not 70"),
        (zkp.difference(""), WIDE, "takes no empty text as `column`"),
    ],
)  # fmt: skip
def test_claims_beyond_a_limit_name_it_and_no_value(claim: Claim, frame: pd.DataFrame, said: str) -> None:
    with pytest.raises(StatementError) as caught:
        claim.state(committed(frame, "child", [committed(WIDE, "parent")]))
    assert said in str(caught.value)
    assert "1.23" not in str(caught.value)


def test_an_inferred_statement_beyond_a_limit_does_not_count() -> None:
    child = committed(WIDE.round(1), "child", [committed(WIDE, "parent")])
    assert strongest(child, [zkp.rounded(digits=1)]) is None
