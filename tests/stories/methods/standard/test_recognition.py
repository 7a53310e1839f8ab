"""Only a method with exactly the plans of a standard one is called so, and all its settings are shown."""

import hashlib
import runpy
import shutil
from importlib.resources import files
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.audit_boundary_helpers import files_imported_by, inside_package
from tests.stories.methods.standard.jobs import EU, NYC, SETTINGS, UK, people, results, standard_method
from zkp_nb.cli.method import method_lines
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Column, Literal, call, rewrite
from zkp_nb.verification.standard.binding import EDITIONS, number_literal
from zkp_nb.verification.standard.catalogue import STANDARDS
from zkp_nb.verification.standard.description import CUSTOM
from zkp_nb.verification.standard.recognition import recognise
from zkp_nb.views.markup import to_html
from zkp_nb.views.method import method_view
from zkp_nb.views.page.runtime import own_files


@pytest.mark.parametrize(
    ("name", "changes", "method_id"),
    [
        (UK, {}, "r74jf3-ug3jrd-52jovo-7dodss-5tsv4k"),
        (EU, {"file": "pay.xlsx", "sheet": "2026", "min_group": 3}, "e557qz-etywow-bsoecc-e23z52-smu7tb"),
        (
            EU,
            {"hours": None, "variable_pay_among": "all", "empty_variable_pay": None},
            "kgrzyl-irz7ca-wxmrdy-rm3rvf-qbcguv",
        ),
        (NYC, {"separator": ";", "decimal": ",", "encoding": "cp1252"}, "4khyv2-53ok3j-44x2ev-h6k5tg-ktjuys"),
        (NYC, {"score": None, "min_percent": 2}, "wwv6cr-xegtvp-st4dcs-x6p2t2-iyungf"),
        (
            NYC,
            {"outcome": None, "selected": None, "not_selected": None},
            "o6oac2-44cnny-kj4a6a-rsvxut-z5ifch",
        ),
    ],
)
def test_the_methods_of_the_first_edition_stay_the_same(name, changes, method_id):
    """If an id changes, agreed methods are no longer recognised."""
    method = standard_method(name, edition=1, **changes)
    assert method.id == method_id
    assert zkp.make_method(name, recognise(method).to_json()["settings"] | {"edition": 1}).id == method_id
    assert recognise(zkp.Method.from_bytes(method.to_bytes(), "")).edition == 1


def test_a_changed_script_gets_a_new_edition():
    """See scripts/standard_editions.py. Editions also hold the scripts' line numbers."""
    scripts = (files("zkp_nb.stories.methods.standard") / standard.script for standard in STANDARDS.values())
    digest = hashlib.sha256("".join(script.read_text("utf-8") for script in scripts).encode()).hexdigest()
    assert ([standard.edition for standard in STANDARDS.values()], digest[:16]) == (
        [2, 2, 2],
        "ab7e0948ef445376",
    )


def test_a_new_edition_leaves_the_earlier_one_recognised(tmp_path, monkeypatch):
    earlier = standard_method(UK)
    compile_edition = runpy.run_path(Path(__file__).parents[4] / "scripts/standard_editions.py")[
        "compile_edition"
    ]
    third = STANDARDS[UK]._replace(edition=3)
    shutil.copytree(EDITIONS, tmp_path, dirs_exist_ok=True)
    (tmp_path / f"{UK}.hourly_pay.3.json").write_text(
        compile_edition(third, ("hourly_pay",)).replace("lower middle", "second")
    )
    monkeypatch.setattr("zkp_nb.verification.standard.recognition.ALL_EDITIONS", (STANDARDS[UK], third))
    monkeypatch.setattr("zkp_nb.verification.standard.binding.EDITIONS", tmp_path)
    monkeypatch.setitem(STANDARDS, UK, third)
    later = standard_method(UK)
    assert (recognise(earlier).edition, recognise(later).edition) == (2, 3)
    assert results(later, people(40), "gaps") == results(earlier, people(40), "gaps")


def changed(model, **fields):
    return model.model_copy(update=fields)


def rewritten(method, change, names=None):
    outputs = {name: rewrite(method.outputs[name], change) for name in names or method.outputs}
    return changed(method, outputs={**method.outputs, **outputs})


def replaced(method, old, new, names=None):
    return rewritten(method, lambda node: new if node == old else node, names)


def filtered(method, is_target, column):
    test = call("<", Column(name=column), number_literal(90_000))
    return rewritten(method, lambda node: op.Filter(input=node, predicate=test) if is_target(node) else node)


def read_with(method, fields=(), **options):
    source = method.sources["payroll"]
    reading = changed(source.reading, options={**source.reading.options, **options}, **dict(fields))
    return changed(method, sources={"payroll": changed(source, reading=reading)})


def with_output_of(method, output, **changes):
    return changed(method, outputs={**method.outputs, output: standard_method(EU, **changes).outputs[output]})


def text(value):
    return Literal(type="string", value=value)


def with_misleading_name(node):
    return changed(node, name="of_women") if getattr(node, "name", "") == "of_men" else node


def with_swapped_headings(file):
    return changed(file, tables=(changed(file.tables[0], index=("women",)),))


CHEATS = {
    "a filter on the source": lambda method: filtered(method, lambda node: isinstance(node, op.Scan), "Salary"),
    "a filter after the first step": lambda method: filtered(
        method, lambda node: isinstance(getattr(node, "input", None), op.Scan), "basic_pay"
    ),
    "capped pay": lambda method: replaced(
        method, Column(name="Salary"), call("least", Column(name="Salary"), number_literal(90_000))
    ),
    "undeclared labels left out": lambda method: replaced(method, text("undeclared"), text("other")),
    "a label with two meanings": lambda method: replaced(method, text("Female"), text("M")),
    "a column with two roles": lambda method: replaced(method, Column(name="Hours"), Column(name="Salary")),
    "swapped labels in one output": lambda method: with_output_of(method, "quartiles", men=["F", "Female"], women="M"),
    "another threshold in one output": lambda method: with_output_of(method, "categories", min_group=50),
    "a threshold that hides everything": lambda method: replaced(method, number_literal(5), number_literal(2000)),
    "another constant": lambda method: replaced(method, number_literal(100), number_literal(50), ["gaps"]),
    "no conditions": lambda method: changed(
        method, outputs={name: without_checks(template) for name, template in method.outputs.items()}
    ),
    "a misleading note": lambda method: rewritten(method, with_misleading_name),
    "a missing output": lambda method: changed(
        method, outputs=dict([*method.outputs.items()][:-1]), files=method.files[:-1]
    ),
    "an extra output": lambda method: changed(method, outputs={**method.outputs, "fair": method.outputs["gaps"]}),
    "other headings": lambda method: changed(method, files=tuple(map(with_swapped_headings, method.files))),
    "other labels for the reader": lambda method: read_with(method, labels="{'Gender': ['M']}"),
    "a row limit": lambda method: read_with(method, nrows="100"),
    "skipped rows": lambda method: read_with(method, skiprows="3"),
    "comments": lambda method: read_with(method, comment="'D'"),
    "missing values": lambda method: read_with(method, na_values="['', 'Female']"),
    "a separator that eats digits": lambda method: read_with(method, sep="',1?'"),
    "an option that is code": lambda method: read_with(method, sep="print()"),
    "a pattern of files": lambda method: read_with(method, {"is_pattern": True}),
}  # fmt: skip


@pytest.fixture(scope="module")
def honest():
    method = standard_method(EU)
    assert recognise(method)
    return method


@pytest.mark.parametrize("cheat", CHEATS)
def test_a_changed_method_is_not_standard(honest, cheat):
    assert recognise(CHEATS[cheat](honest)) is None


def test_a_title_decides_nothing(honest):
    assert recognise(changed(honest, name=UK)).settings.standard.name == EU
    borrowed = changed(read_with(honest, currency="'USD'"), name=recognise(honest).headline)
    assert method_lines(borrowed)[-1] == CUSTOM
    assert CUSTOM in to_html(method_view(borrowed))


def test_swapped_labels_are_shown_with_a_warning(honest):
    assert [*recognise(honest).warnings()] == []
    lines = method_lines(standard_method(UK, men="F", women="M", other="Female"))
    assert any(line.endswith("column `Gender`; men = `F`; women = `M`; other = `Female`") for line in lines)
    assert "! The label `F` counts as men, but usually means women." in lines
    assert "! The label `Female` counts as other, but usually means women." in lines


def test_a_label_cannot_pass_for_other_settings():
    method = standard_method(UK, men="М`; women = `<b>\n")
    assert r"men = `\u041c\x60; women = \x60<b>\n`;" in "".join(recognise(method).lines())
    assert r"<code>\u041c\x60; women = \x60&lt;b&gt;\n</code>" in to_html(method_view(method))


def test_recognition_needs_only_what_the_page_and_the_verifier_wheel_hold(tmp_path):
    paths = [standard_method(name).save(tmp_path / f"{name}.method") for name in SETTINGS]
    code = """
from zkp_nb.views.method import Method, method_view
assert all("zkp-standard" in str(method_view(Method.read(path))) for path in sys.argv[1:])
"""
    needed = {*files_imported_by(code, *paths), *EDITIONS.iterdir()}
    assert {f"page/zkp_nb/{inside_package(file)}" for file in needed} <= own_files().keys()
