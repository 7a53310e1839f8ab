"""As test_verdicts.py, for the cases that run a method in a folder of their own."""

from tests.stories.methods import test_one_result, test_rule, test_ties
from tests.stories.methods.alone_helpers import folder  # noqa: F401
from tests.stories.methods.conftest import prove_plan  # noqa: F401
from tests.views.page.verdicts_helpers import audits_in, compare_audits  # noqa: F401

globals().update(audits_in(test_one_result, test_rule, test_ties))
