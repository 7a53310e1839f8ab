"""Equal nodes that are alive at the same time are one object, so that their analyses are done once."""

import gc
import weakref

from zkp_nb.formats.plan.expressions import Call, Column, Literal, Opaque, call, typed_literal


def test_an_equal_call_is_reused_and_any_other_is_not():
    total = call("+", Column(name="pay"), typed_literal("number", "1"))
    assert call("+", Column(name="pay"), Literal(type="number", value="1")) is total
    assert total == Call(function="+", args=(Column(name="pay"), Literal(type="number", value="1")))
    others = [
        call("-", *total.args),
        call("+", *reversed(total.args)),
        call("+", Column(name="pay"), typed_literal("string", "1")),
    ]
    assert total not in others


def test_calls_of_opaque_values_keep_their_own_reasons():
    first = call("abs", Opaque(reason="first"))
    second = call("abs", Opaque(reason="second"))
    assert [first.args[0].reason, second.args[0].reason] == ["first", "second"]


def test_no_constant_outlives_its_plan():
    plan = call("=", Column(name="name"), call("upper", typed_literal("string", "a private name")))
    constant = weakref.ref(plan.args[1].args[0])
    del plan
    gc.collect()
    assert constant() is None
