"""Claims that state the retired circuits of columns."""

from tests.legacy.columns.abs import state_magnitude
from tests.legacy.columns.binning import state_cut
from tests.legacy.columns.case_when import state_choice
from tests.legacy.columns.clip_replace_cast import state_cast, state_clip, state_replace
from tests.legacy.columns.derive import state_derive
from tests.legacy.columns.flagged import state_flagged
from tests.legacy.rows.nulls import state_fill_nulls
from zkp_nb.circuits.expressions.formula import Col, formula_of
from zkp_nb.proving import claims as live
from zkp_nb.proving.claim import Claim, of_a_parent
from zkp_nb.proving.statements.expressions.parser import read_formula, read_predicate


def _retired(claim, state, *arguments, **keywords):
    """A claim with the text of a live one, which has checked the arguments."""
    return Claim(claim.text, of_a_parent(lambda parent, child: state(parent, child, *arguments, **keywords)))


def _predicate(given):
    return read_predicate(given) if isinstance(given, str) else given


def select():
    return _retired(live.select(), state_derive, {})


def derive(column=None, formula=None, /, **formulas):
    claim = live.derive(column, formula, **formulas)
    given = ({} if column is None else {column: formula}) | formulas
    read = {name: it.formula if isinstance(it, Col) else read_formula(it) for name, it in given.items()}
    return _retired(claim, state_derive, read)


def fill_nulls(values=None, /, **named):
    return _retired(live.fill_nulls(values, **named), state_fill_nulls, {**(values or {}), **named})


def flag(into, predicate):
    return _retired(live.flag(into, predicate), state_flagged, into, _predicate(predicate))


def choose(into, *cases, otherwise=None):
    claim = live.choose(into, *cases, otherwise=otherwise)
    given = [(_predicate(test), formula_of(value)) for test, value in cases]
    return _retired(claim, state_choice, into, given, formula_of(otherwise))


def clip(column, low=None, high=None):
    return _retired(live.clip(column, low, high), state_clip, {column: (low, high)})


def replace(column, values, *, others="keep"):
    claim = live.replace(column, values, others=others)
    return _retired(claim, state_replace, column, dict(values), others == "keep")


def cast(*columns):
    return _retired(live.cast(*columns), state_cast, columns)


def absolute(column, *, into=None):
    return _retired(live.absolute(column, into=into), state_magnitude, column, into or column)


def cut(column, edges, labels, *, into=None, right=True):
    claim = live.cut(column, edges, labels, into=into, right=right)
    return _retired(claim, state_cut, column, into or column, tuple(edges), tuple(labels), right=right)
