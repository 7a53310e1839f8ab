"""Gives a step the result of its method as its output. What a script computed is only compared with that."""

from __future__ import annotations

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.headings import names_in_pandas
from zkp_nb.proving.evaluation.plans import ConditionFailed, evaluate_plan
from zkp_nb.proving.project.outputs import OutputStep, unmet_condition_error
from zkp_nb.proving.statements.plans.settings import withholds_choices
from zkp_nb.stories.methods.evaluation.comparison import mismatch_with, with_last_digits
from zkp_nb.stories.methods.evaluation.float32 import may_use_float32, tolerance_for
from zkp_nb.stories.methods.evaluation.origins import describe_columns, describe_origin
from zkp_nb.table import from_frame


def compute_output(step: OutputStep, method: Method, name: str, frame: object | None) -> None:
    """Evaluates an output's plan once, and has the step prove that result.

    Args:
        frame: the script's table, if there is one.

    Raises:
        MethodError: a condition fails, or the frame differs by more than rounding errors and ties. It names no value.
    """
    template = method.outputs[name]
    spellings = names_in_pandas(method, name) if frame is None else from_frame(frame).names
    # With one name too many, they spell the categories but do not order the columns.
    plan, tables = step.agreed_plan((*spellings, ""))
    try:
        result = evaluate_plan(plan, tables)
    except ConditionFailed as error:
        raise unmet_condition_error(name, error.describe(template)) from None
    mismatch = None
    if frame is not None:
        has_float32, tolerance = may_use_float32(method, name), tolerance_for(method, name)
        mismatch = mismatch_with(result, plan, tables, frame, tolerance, has_float32=has_float32)
    if mismatch and not mismatch.is_tie:
        if {*spellings} == {*result.columns}:
            origin = describe_origin(template, mismatch.column)
        else:
            origin = describe_columns(template)
        raise step.difference_error(f"They differ in {mismatch.place}. {origin}")
    # A script's file should not change for its last bits, unless they could tell what a rule or padding hides.
    keeps_digits = frame is not None and not withholds_choices()
    step.use_result(with_last_digits(result, plan, tables, frame) if keeps_digits else result.table)
