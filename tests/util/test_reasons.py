"""Programs read the code of a message, so it must survive wherever the text is passed on."""

import pickle
from collections import Counter
from pathlib import Path

import pandas as pd
import pytest

from zkp_nb.cli.step_output import _merge_comparisons
from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.proving.engine_errors import EngineFault, fault_of
from zkp_nb.stories.keyword_advice import with_keywords
from zkp_nb.stories.methods.assembly.selection import ShownSelection
from zkp_nb.stories.methods.checks.report import CheckReport, Outcome
from zkp_nb.stories.methods.making.scripts import compilation_of
from zkp_nb.table import DataFile
from zkp_nb.table.files import read
from zkp_nb.table.readers.options import Reading
from zkp_nb.util.reason_kinds import join_sentences, warning_note
from zkp_nb.util.reasons import Reason, as_reason


def test_an_error_escapes_a_reason_and_keeps_its_parts():
    error = ZkpError(Reason("a\nb.", "Do this.", aside="Its id is 1.", code="located"))
    reason = pickle.loads(pickle.dumps(error.what))
    assert reason == "a\\nb. Do this. Its id is 1."
    assert (reason.summary, reason.code) == ("a\\nb. Do this.", "located")


def test_options_become_keywords_unless_the_advice_is_about_a_command():
    def agree(force=False): ...

    note = with_keywords(warning_note("add --force."), agree)
    assert (note, note.code) == ("Warning: add force=True.", "warning")
    advice = Reason("Run `zkp agree` with --force.", code="about-command")
    assert with_keywords(advice, agree) == advice


def test_the_engine_has_the_messages_that_are_translated():
    files = (Path(__file__).parents[2] / "core/engine/src").rglob("*.rs")
    source = "".join(file.read_text("utf-8") for file in files)
    assert [fault for fault in EngineFault if f'("{fault.value}' not in source] == []
    assert fault_of(Exception("cannot read /home/false/setup")) is None


def code_of_omissions(path, **options):
    reading = Reading(DataFile(path, **options))
    read(reading)
    assert reading.omitted
    return as_reason(join_sentences(reading.omitted)).code


@pytest.mark.parametrize("name", ["a.csv", "*.csv"])
def test_skipped_rows_are_content_and_an_index_is_not(tmp_path, name):
    for stem in "ab":
        pd.DataFrame({"pay": [5, 6, 7]}).to_csv(tmp_path / f"{stem}.csv")
    assert code_of_omissions(tmp_path / name) == ""
    assert code_of_omissions(tmp_path / name, skip_footer=1) == "skipped-content"


def test_dropped_value_labels_are_content(tmp_path):
    pytest.importorskip("pyreadstat")
    pd.DataFrame({"sex": pd.Categorical(["F", "M"])}).to_stata(tmp_path / "a.dta", write_index=False)
    assert code_of_omissions(tmp_path / "a.dta", labels="codes") == "skipped-content"


@pytest.mark.parametrize("error", ["ValueError", "Exception"])
def test_a_published_reason_does_not_quote_an_error(tmp_path, error):
    (tmp_path / "job.py").write_text(f"print(1)\ndef f():\n    raise {error}('hunter2')\nprint(f())")
    script = Script("job.py", tmp_path, shown=ShownOptions(is_on=True))
    selection = ShownSelection(script, compilation_of(script), ())
    reasons = " ".join(compiled.result.reason for compiled in selection.results)
    assert f"with {error}." in reasons
    assert "hunter2" not in reasons


def test_the_notes_on_compared_outputs_are_merged():
    outcomes = {"a": Counter({Outcome.SAME: 9}), "b": Counter({Outcome.SAME: 7})}
    notes = [with_keywords(line, lambda: None) for line in CheckReport(outcomes=outcomes).lines()]
    assert _merge_comparisons([*notes, "Other."]) == [
        "Each of 2 outputs agrees with the script on the dummy data and on at least 7 generated tables.",
        "Other.",
    ]
