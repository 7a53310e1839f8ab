"""Compiling stays cheap when a script has many outputs, or reuses its tables many times."""

from unittest.mock import patch

import pytest

from zkp_nb.stories.compiler import passes
from zkp_nb.stories.compiler.probing import relevant_pivots


@pytest.mark.parametrize("relevant", [[], [0], [9], [3, 28], [1, 2, 30]])
def test_probes_find_exactly_the_pivots_that_matter(relevant):
    assert relevant_pivots(31, lambda probe: probe if probe.isdisjoint(relevant) else set()) == relevant


@pytest.mark.slow("methods")
def test_the_script_is_not_run_again_for_each_pivot(job):
    code = """
    for number in range(16):
        table = df[df.pay > number].pivot_table(index="team", columns="sex", values="pay", aggfunc="sum")
        table.iloc[:, :1].to_csv(f"first_{number}.csv")
    out = df.pay.sum()
    """
    with patch.object(passes, "executed", wraps=passes.executed) as executed:
        outputs = job.make(code).method.outputs
    assert executed.call_count <= 10
    assert not outputs["out"].categories
    for number in range(16):
        (rule,) = outputs[f"first_{number}"].categories
        assert rule.values == ("F", "M")
        assert f"value='{number}'" in repr(rule.rows)
