"""A trail's verdict names what the author could change, and nothing else."""

import pandas as pd
import pytest

from tests.verification.trails.conftest import READ, check, kernel, words_of


def saved(signed, *cells, name="frame", **options):
    with kernel("%zkp_track on", READ, *cells, f'{name}.zkp.save_trail("frame.html")'):
        pass
    return check("frame.html", signed.editor, **options)


@pytest.mark.slow("workflows")
def test_a_flag_of_another_frame_is_not_typed(signed):
    audit = saved(
        signed, "few = staff.sample(12, random_state=1)", "frame = staff.assign(f=staff.age.isin(few.age))"
    )
    assert audit.status == "confirmed"
    assert (audit.course.typed_columns, audit.course.changed_columns) == ([], ["f"])


@pytest.mark.slow("workflows")
def test_a_long_list_of_constants_is_typed(signed):
    audit = saved(
        signed, f"frame = staff.assign(f=staff.age.isin({[*range(20, 60, 3)]}), g=staff.age.isin([20, 27]))"
    )
    assert audit.course.typed_columns == ["f"]


@pytest.mark.slow("workflows")
def test_a_typed_list_is_found_behind_a_flag_of_another_frame(signed):
    listed = f"listed = staff[staff.age.isin({[*range(20, 60, 3)]})]"
    audit = saved(signed, listed, "frame = staff.assign(f=staff.age.isin(listed.age))")
    assert audit.course.typed_columns == ["f"]


@pytest.mark.slow("workflows")
def test_a_sort_with_ties_leaves_the_order_open(signed):
    cells = ["flagged = staff.assign(old=staff.age >= 30)", "frame = flagged.sort_values('old')"]
    saved(signed, *cells, 'frame.zkp.save_opening("frame")', 'frame.to_parquet("frame.parquet", index=False)')
    audit = check("frame.html", signed.editor, table="frame.parquet", opening="frame.opening")
    assert audit.course.relations.of(audit.course.frames[0].id).order[0].args, "The sort is in the trail."
    assert audit.first_line.endswith("No proof fixes the order of its rows.")


@pytest.mark.slow("workflows")
def test_a_converted_time_zone_is_not_typed(signed):
    pd.DataFrame({"at": pd.date_range("2027-01-01", periods=12, freq="7h", tz="UTC")}).to_parquet(
        "times.parquet"
    )
    converted = 'frame = times.assign(hour=times["at"].dt.tz_convert("Europe/Paris").dt.hour)'
    audit = saved(signed, 'times = pd.read_parquet("times.parquet")', converted)
    assert (audit.course.gap, audit.course.typed_columns, audit.course.changed_columns) == ("", [], ["hour"])


@pytest.mark.slow("workflows")
def test_a_policy_is_about_the_frame_and_not_an_earlier_version(signed):
    policy = {"tables": {"frame": {"from": ["staff"], "unchanged_columns": ["pay"]}}}
    assert saved(signed, "frame = staff[staff.age > 21]", policy=policy).status == "confirmed"
    audit = saved(signed, "frame = staff[staff.age > 21]", 'frame["pay"] = frame.age', policy=policy)
    assert audit.status == "failed"
    assert "pay unchanged" in audit.first_line


@pytest.mark.slow("workflows")
def test_a_frame_with_the_name_of_its_source_is_compared_with_that_source(signed):
    policy = {"tables": {"staff": {"from": ["staff"], "unchanged_columns": ["pay"]}}}
    assert saved(signed, 'staff["pay"] = staff.age', name="staff", policy=policy).status == "failed"


@pytest.mark.slow("workflows")
def test_a_fact_about_the_other_part_is_confirmed_with_its_steps(signed):
    parts = ["young = staff[staff.age < 30]", "frame = staff[staff.age >= 30]"]
    lines = [*saved(signed, *parts, 'frame.zkp.prove(zkp.disjoint_keys(young, "age"))').course_lines()]
    assert any(line.startswith("○ Proven after the steps: No age") for line in lines)
    assert any("age < 30" in line for line in lines)


@pytest.mark.slow("workflows")
def test_details_show_a_shortened_step_in_full(signed):
    padding = " | ".join(f"(staff.age // 2 == {number})" for number in range(28, 52))
    audit = saved(signed, f"frame = staff[(staff.age >= 18) & ({padding} | (staff.pay < 54321))]")
    assert "    --details shows this step in full." in audit.course_lines()
    assert any("54321" in line for line in audit.lines())
    assert "In full" in words_of("frame.html")


def test_a_join_hides_no_changed_column(signed):
    pd.DataFrame({"team": ["north", "south", "west"], "floor": [3, 1, 2]}).to_csv("teams.csv", index=False)
    cells = ['teams = pd.read_csv("teams.csv")', 'frame = staff.merge(teams, on="team")']
    with kernel("%zkp_track on", READ, *cells, 'frame.zkp.save_trail("honest.html")') as notebook:
        notebook.run('rigged = frame.assign(floor=frame.age)\nrigged.zkp.save_trail("rigged.html")')
    honest, rigged = check("honest.html"), check("rigged.html")
    assert (honest.course.changed_columns, rigged.course.replaced_columns) == ([], ["floor"])
    assert "  A join on `team` brings in `floor`." in honest.verdict_lines()
