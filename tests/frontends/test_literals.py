"""Equal constants that are alive at the same time are one object, so that they are hashed once."""

import gc
import weakref

from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.frontends.symbolic import literal


def test_an_equal_constant_is_reused_and_one_of_another_type_is_not():
    one = literal(1)
    assert literal(1) is one
    assert one == Literal(type="number", value="1")
    assert literal("1") == Literal(type="string", value="1")
    assert literal(True) == Literal(type="bool", value="true")


def test_no_constant_outlives_its_plan():
    plan = call("=", Column(name="name"), literal("a private name"))
    constant = weakref.ref(plan.args[1])
    del plan
    gc.collect()
    assert constant() is None
