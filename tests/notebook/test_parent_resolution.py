"""Which frame a receipt names as the origin, where nobody names one: what the code says, and never an offspring."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.notebook import session
from zkp_nb.notebook.code.ancestry import Ancestry
from zkp_nb.proving.project.committed_tables import VariableAt

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook

pytestmark = pytest.mark.slow("workflows")

LOANS = """
import pandas as pd, zkp_nb as zkp
a = pd.DataFrame({'k': [1, 2, 1, 3] * 5, 'v': range(20), 'name': list('xyzy') * 5})
b = pd.DataFrame({'kk': [1, 2], 'n': [9, 4]})
c = pd.DataFrame({'k': [1, 2, 3], 'v': [7, 8, 9]})
a.zkp.commit()
b.zkp.commit()
c.zkp.commit()
"""


@pytest.fixture
def told(notebook: Notebook) -> Notebook:
    notebook.run(LOANS)
    return notebook


def parents(receipt) -> list[str]:
    records = receipt.file.records()
    return [records[each].name for each in receipt.file.entry.statement["inputs"]]


def nearest(name: str, among: str, *cells: str) -> str:
    variables = [VariableAt(each, cell, 1) for cell in range(1, len(cells) + 1) for each in among.split()]
    found = Ancestry(cells, lambda function: ()).nearest(VariableAt(name, len(cells), 1), variables)
    return " ".join(each.name for each in found)


def test_the_same_cell_is_read_again_when_a_function_behind_it_changes() -> None:
    cells = ["a = load()", "b = load()", "f = outer()"]
    tables = [VariableAt("a", 1, 1), VariableAt("b", 2, 1)]
    for table in tables:
        reads = {"outer": ["inner"], "inner": [table.name]}
        ancestry = Ancestry(cells, lambda function, reads=reads: reads.get(function, ()))
        assert ancestry.nearest(VariableAt("f", 3, 1), tables) == [table]


def test_the_nearest_of_some_variables_is_found_through_others() -> None:
    cells = ["t = a[a.x > 0]", "u = t.merge(b)", "f = u.assign(z=1)"]
    assert nearest("f", "a b", *cells) == "a b"
    assert nearest("f", "a b t", *cells) == "t b"
    assert nearest("f", "a b u", *cells) == "u"
    assert nearest("a", "f u t", *cells) == ""


def test_a_variable_that_was_set_anew_came_from_its_older_value() -> None:
    cells = ["a = load()", "a = a[a.x > 0]", "a['y'] = a.x", "b = a.copy()"]
    assert nearest("a", "a b", *cells) == "a"
    assert nearest("b", "a b", *cells) == "a"
    assert nearest("a", "b", *cells) == ""


def test_elements_of_lists_and_dictionaries_are_known_by_their_place() -> None:
    cells = [
        "m = [load(a), load(b)]",
        "d = m[1][m[1].x > 3].join(p['low'])",
        "e = len(m) + m[1]",
        "f = d['x']",
    ]
    assert nearest("d", "m[0] m[1] p['low'] a b", *cells) == "m[1] p['low']"
    assert nearest("e", "m[1] a b", *cells) == "a b m[1]"
    assert nearest("f", "m[1] d", *cells) == "d"


def test_a_name_that_was_used_again_stands_for_the_value_that_the_code_read(told: Notebook) -> None:
    told.run("r = a.v.pow(0.5).to_frame()")
    told.run("a = b.assign(n=[2.5, 7])\na.zkp.commit()\ns = a.n.pow(0.5).to_frame()\na = c")
    assert parents(told.run("s.zkp.prove()")) == ["a, version 2"]
    assert parents(told.run("r.zkp.prove()")) == ["a"]


def test_of_equal_tables_the_one_that_was_named_is_the_parent(told: Notebook) -> None:
    told.run("backup = a.copy()\nbackup.zkp.commit()\nf = a[a.v > 5]")
    for parent in ("a", "backup"):
        assert (
            f"rows of `{parent}` with"
            in told.run(f"f.zkp.prove(zkp.filter('v > 5'), parents={parent})").sentence
        )


def test_of_tables_that_nobody_names_the_one_with_the_same_columns_is_the_parent(told: Notebook) -> None:
    told.run("a.to_parquet('a.parquet')\nwider = a.assign(z=a.v * 2)\nwider.zkp.prove()")
    told.run("big = pd.read_parquet('a.parquet').query('v > 3')")
    receipt = told.run("big.zkp.prove()")
    assert (receipt.exact, parents(receipt)) == (True, ["a"])


def test_a_frame_is_never_derived_from_its_own_offspring(told: Notebook) -> None:
    told.run("r = a.rename(columns={'v': 'w'})")
    assert "`r`" in told.run("r.zkp.prove()").sentence
    assert "`r`" not in told.run("a.zkp.prove()").sentence


def test_what_only_code_says_to_be_offspring_is_none_of_the_parents(told: Notebook) -> None:
    told.run("s = a.sort_values('v', ascending=False)\ns.zkp.commit()")
    with pytest.raises(StatementError, match=r"`[bc]`"):
        told.run("a.zkp.prove(zkp.same_rows())")


def test_what_only_the_ledger_says_to_be_offspring_is_none_of_the_parents(told: Notebook) -> None:
    told.run("s = a.sort_values('v', ascending=False)\ns.zkp.prove()")
    told.run(
        "from zkp_nb.notebook import session\nsession.project().parentage.code.made_from = lambda *_, **__: {}"
    )
    with pytest.raises(StatementError, match=r"`[bc]`"):
        told.run("a.zkp.prove(zkp.same_rows())")


def test_the_frame_that_the_code_names_is_the_parent(told: Notebook) -> None:
    told.run("n = a.assign(z=1)\nn.zkp.commit()\nf = a[a.v > 5]\ng = f.head(3)")
    assert "FROM a WHERE v > 5" in told.run("f.zkp.prove()").sentence
    assert "`a`" in told.run("f.zkp.prove(zkp.filter('v > 5'))").sentence
    assert parents(told.run("g.zkp.prove()")) == ["f"]


def test_what_made_the_parent_is_no_step_after_it(told: Notebook) -> None:
    told.run("a = a.assign(txt=a.v.astype(str))\na.zkp.commit()")
    told.run("g = a.assign(t=a.v * a.k).groupby('name', as_index=False).t.sum()")
    sentence = (receipt := told.run("g.zkp.prove()")).sentence
    assert "v * k" in sentence, receipt.disclosed
    assert "txt" not in sentence


@pytest.mark.parametrize(
    "code",
    [
        "pd.DataFrame({'k': model(a)})",
        "pd.DataFrame({'k': eval('list(a.k)')})",  # a model that is always right
        "pd.DataFrame({'k': [1, 2], 'name': ['x', 'y']})",
    ],
)
def test_rows_that_may_be_there_by_chance_have_no_origin(told: Notebook, code: str) -> None:
    receipt = told.run(f"def model(d): return [1] * (len(d) // 4)\nmade = {code}\nmade.zkp.prove()")
    assert receipt.status == "asserted"
    assert "rows of `a`, but perhaps by chance" in receipt.file.entry.reason
    assert told.run("made.zkp.prove(parents=a)").status == "proven"


TYPED = """
s = pd.DataFrame({'shop': list('abc') * 9, 'stars': [1, 2, 3, 4, 5, 5, 4, 4, 4] * 3, 'price': range(100, 127)})
one, two = pd.DataFrame({'z': [0, 1]}), pd.DataFrame({'z': [1, 1]})
left, right = pd.DataFrame({'i': [1, 2], 'm': [0, 1]}), pd.DataFrame({'i': [1, 3], 'w': [1, 0]})
wide = pd.DataFrame({'u': [1, 2], 'p': [0, 1], 'q': [1, 1]})
yes = pd.DataFrame({'yes': [True, False, True]})
half, all = pd.DataFrame({'e': [0, 1] * 5}), pd.DataFrame({'e': [1] * 10})
for each in (s, one, two, half, all, left, right, wide, yes):
    each.zkp.commit()
"""


@pytest.mark.parametrize(
    ("data", "seems"),
    [
        ("{'shop': list('abc'), 'managers': [1, 2, 3]}", "totals of `s`"),
        ("{'shop': list('abc'), 'staff': [9, 9, 9]}", "totals of `s`"),
        ("{'shop': list('abc'), 'stars': [4, 5, 5]}", "totals of `s`"),
        ("{'z': [0, 1, 1, 1, 0, 1, 0, 0, 1, 0]}", "made of `one`"),
        ("{'z': [1, 0, 1, 1]}", "made of `one` and `two`"),
        ("{'e': [0, 1] * 5 + [1] * 10, 'by': ['me'] * 10 + ['you'] * 10}", "made of `half` and `all`"),
        ("{'i': [1, 3], 'm': [0, None], 'w': [1, 0]}", "made of `left` and `right`"),
        ("{'i': [1, 2, 3], 'm': [0, 1, None], 'w': [1, None, 0]}", "made of `left` and `right`"),
        ("{'u': [1, 2, 1, 2], 'variable': list('ppqq'), 'value': [0, 1, 1, 1]}", "made of `wide`"),
        ("{'yes': [1, 0, 1]}", "rows of `yes`"),
    ],
)
def test_what_is_typed_in_by_hand_is_made_of_nothing_by_chance(told: Notebook, data: str, seems: str) -> None:
    told.run(TYPED)
    receipt = told.run(f"typed = pd.DataFrame({data})\ntyped.zkp.prove()")
    assert receipt.status == "asserted"
    reason = receipt.file.entry.reason
    assert "perhaps by chance" in reason
    assert seems in reason or " and ".join(reversed(seems.removeprefix("made of ").split(" and "))) in reason


@pytest.mark.parametrize(
    ("code", "said"),
    [
        ("s.groupby('shop').price.sum().reset_index()", "price = sum of price"),
        (
            "s.groupby('shop').agg(n=('price', 'size'), top_price=('price', 'max')).reset_index()",
            "n = the number",
        ),
        (
            "s.pivot_table(index='shop', columns='stars', values='price', aggfunc='sum', fill_value=0)",
            "for each stars",
        ),
        ("pd.concat([s, s.assign(price=s.price + 50)])", "`s`, then those of `later`"),
        ("s.merge(cities, how='left')", "left join of `s` with `cities`"),
        ("s.melt('shop')", "for each of the columns"),
    ],
)
def test_tables_from_files_that_tell_their_origin_have_one(told: Notebook, code: str, said: str) -> None:
    told.run(TYPED + "later = s.assign(price=s.price + 50)\nlater.zkp.commit()")
    told.run("cities = pd.DataFrame({'shop': list('abc'), 'city': list('xyx')})\ncities.zkp.commit()")
    told.run(
        "zkp.set_disclosure(label_rows=1)"
    )  # a pivot names its columns after values that few rows hold here
    # Silent cells are not remembered.
    told.shell.run_cell(f"table = {code}.rename(columns=str)", silent=True)
    told.shell.run_cell(
        "table.reset_index(drop='shop' in table).to_csv('made.csv', index=False)", silent=True
    )
    told.run("del table")
    assert said in told.run("read = pd.read_csv('made.csv')\nread.zkp.prove()").sentence


@pytest.mark.parametrize(
    "code",
    [
        "a[a.v > 3][['k']]",
        "a.query('v > 3').k.head(5).to_frame()",
        "train_test_split(a, a.k)[1][['name']]",
        "[a.iloc[at:][['k']] for at in (3, 5)][0]",
        "last(a)",  # in a function, but these rows occur nowhere else
    ],
)
def test_rows_that_code_chose_or_that_are_telling_have_one(told: Notebook, code: str) -> None:
    told.run(
        "from sklearn.model_selection import train_test_split\ndef last(d): return d.tail(4)[['v', 'name']]"
    )
    assert parents(told.run(f"made = {code}\nmade.zkp.prove()")) == ["a"]
    assert told.run("made.zkp.prove()").status == "proven"


def test_of_several_tables_with_its_rows_the_one_that_they_tell_is_the_parent(told: Notebook) -> None:
    told.run("long = pd.concat([a[['v', 'name']]] * 3)\nlong.zkp.commit()\na.to_parquet('a.parquet')")
    told.run("some = pd.read_parquet('a.parquet', columns=['v', 'name']).tail(6)")
    assert parents(told.run("some.zkp.prove()")) == ["a"]


def test_an_asserted_change_names_what_the_code_made_it_from(told: Notebook) -> None:
    receipt = told.run("h = a[['v']].ewm(span=3).std()\nh.zkp.prove()")
    assert receipt.status == "asserted"
    assert "`a`" in receipt.sentence


def test_a_complaint_is_about_the_parent_that_the_code_names(told: Notebook) -> None:
    told.run("f = a[a.v > 5]\nnear = f.assign(v=f.v + 1)\nnear.zkp.commit()")
    with pytest.raises(StatementFalse, match="`a`"):
        told.run("f.zkp.prove(zkp.filter('v > 7'))")


def test_a_frame_is_the_whole_of_its_parts(told: Notebook) -> None:
    told.run("train, test = a[a.v < 15], a[a.v >= 15]")
    whole = told.run("a.zkp.prove(zkp.split(train, test))")
    part = told.run("train.zkp.prove(zkp.split(test))")
    assert whole.sentence == part.sentence
    assert "Each row of `a` is in exactly one of `train` and `test`" in whole.sentence


def test_a_join_with_suffixes_of_ones_own_can_be_claimed(told: Notebook) -> None:
    told.run("m = a.merge(c, on='k', how='left', suffixes=('_a', '_c'))")
    assert "`c`" in told.run("m.zkp.prove(zkp.left_join(c, 'k'))").sentence


def test_a_frame_is_committed_in_the_types_of_what_the_code_made_it_from(told: Notebook) -> None:
    told.run("p = pd.DataFrame({'price': [1.25, 2, 3]})\np.zkp.commit()")
    told.run("w = p[p.price > 1.5].assign(double=2)")
    assert told.run("w.zkp.commit().record.columns[0].type['scale']") == 2


def test_a_cell_that_ran_again_made_the_same_parent(told: Notebook) -> None:
    cell = "p = pd.DataFrame({'price': [1.25, 2, 3]})"
    for code in (cell, "p.zkp.commit()", cell, "w = p[p.price > 1.5].assign(double=2)"):
        told.run(code)
    assert told.run("w.zkp.commit().record.columns[0].type['scale']") == 2


def test_one_parent_needs_no_list(told: Notebook) -> None:
    assert parents(told.run("a.head(3).zkp.prove(parents=a)")) == ["a"]


def test_code_about_frames_in_lists_and_dictionaries_is_read(told: Notebook) -> None:
    told.run("months = [a, a.assign(v=a.v + 3)]\nparts = {'late': a[a.v > 9]}\nlong = pd.concat([a, a])")
    told.run("for each in (*months, *parts.values(), long): each.zkp.commit()")
    told.run("d = months[1][months[1].v > 7]\nparts['late']['w'] = parts['late'].v * 2")
    assert 'FROM "months[1]" WHERE v > 7' in told.run("d.zkp.prove()").sentence
    receipt = told.run("parts['late'].zkp.prove()")
    assert (receipt.exact, parents(receipt)) == (True, ["parts['late']"])


def test_rows_chosen_in_a_loop_come_from_what_it_goes_over(told: Notebook) -> None:
    told.run("for each in [a]:\n    some = each[['k']].head(7)\n    last = some.zkp.prove()")
    assert parents(told.run("last")) == ["a"]


def test_a_frame_in_a_loop_has_its_own_name(told: Notebook) -> None:
    told.run("for each in (a, b): pass")
    told.run("big = a.assign(big=a.v > 5)\nnext_one = big.assign(before=big.groupby('k').v.shift())")
    told.run("told = [each.zkp.prove() for each in (big, next_one)]")
    first, second = told.run("told")
    assert [(each.exact, parents(each)) for each in (first, second)] == [(True, ["a"]), (True, ["big"])]
    assert second.sentence.startswith("`next_one`")


def test_floats_that_a_join_repeats_are_still_floats(told: Notebook) -> None:
    told.run("e = pd.DataFrame({'k': [1, 2, 3], 'lat': [40.6397511, 33.5, 2 / 3]})\ne.zkp.commit()")
    told.run("near = a[a.k < 3]\nnear.zkp.commit()\nm = near.merge(e, on='k')")
    receipt = told.run("m.zkp.prove()")
    assert (receipt.exact, parents(receipt)) == (True, ["near", "e"])
    assert "to within" not in receipt.sentence


def test_rows_there_by_chance_are_no_origin_where_another_column_is_set(told: Notebook) -> None:
    told.run("t = pd.DataFrame({'name': list('xyz') * 2, 'k': range(6)})\nzeros = t.assign(k=0)\ndel t")
    assert told.run("zeros.zkp.prove()").status == "asserted"


@pytest.mark.parametrize(
    ("ages", "change", "kind"),
    [
        ("[21.5, 30.5, 55.5]", "", "int"),
        ("[20.0, 35.0, 50.0, 55.5]", "", "decimal"),
        ("[21.5, 30.5, 55.5]", ", age=test.age + 1", "decimal"),
    ],
    ids=["one parent has the values", "both have them", "neither has them"],
)
def test_a_tracked_frame_is_committed_once_if_its_parents_differ_in_a_type(notebook, ages, change, kind):
    pytest.importorskip("sklearn")
    for cell in (
        "import pandas as pd, zkp_nb as zkp\nfrom sklearn.tree import DecisionTreeClassifier\n%zkp_track on",
        "test = pd.DataFrame({'age': [20, 35, 50], 'ill': [0, 0, 1]})",
        f"train = pd.DataFrame({{'age': {ages}}}).eval('ill = age > 40').astype({{'ill': int}})",
        "model = DecisionTreeClassifier(max_depth=1).fit(train[['age']], train.ill)",
        f"scored = test.assign(guess=model.predict(test[['age']]){change})",
        "%zkp_track wait",
    ):
        notebook.run(cell)
    tracked = session.project().dataset(notebook.run("scored"))
    receipt = notebook.run("scored.zkp.prove(zkp.sum('guess'))")
    assert receipt.file.entry.named()["inputs"] == (tracked.id,)
    assert notebook.run("scored.zkp.commit()").id == tracked.id
    assert tracked.record.columns[0].type["kind"] == kind
