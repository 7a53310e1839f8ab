"""Seeded shuffles: the function `shuffled` of plans."""

from __future__ import annotations

import re
from array import array
from collections.abc import Sequence
from functools import lru_cache
from itertools import islice
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Unsupported, call, columns_of
from zkp_nb.formats.plan.operators import Plan, expressions_of, operators_of, parts_of
from zkp_nb.util.reasons import Reason
from zkp_nb.util.shared_work import shared_by

if TYPE_CHECKING:  # Imported where it is used, so that only a plan with a shuffle loads it.
    from zkp_nb.formats.plan import generators

MAX_ROWS: Final = 2**24
"""Rows that one plan may shuffle, which is more than a table can have."""

MAX_DRAWN: Final = 2**25
"""Rows that the verifier may have to shuffle for one plan, including the earlier draws that it discards."""

MAX_CLASSES: Final = 100

_RECIPE: Final = re.compile(
    "(RandomState|default_rng|SmallRng|unshuffled)(?: skip (N))?(?: choice (N))?(?: test (N) train (N))?(?: folds (N))?"
    "(?: classes((?: N)+))?".replace("N", "[1-9][0-9]{0,9}")
)
_CLASS_SIZES: Final = re.compile("(?<= classes)(?: [0-9]+){2,}")
_COUNTS: Final = ("skip", "choice", "test", "train", "folds")


class Shuffle(NamedTuple):
    """By default, the result of `numpy.random.RandomState(seed).permutation(rows)` after `draw` earlier calls of it.

    Attributes:
        generator: "RandomState", "default_rng", polars' "SmallRng", or "unshuffled" for unseeded stratified folds.
        skip: the outputs of the generator that other draws have used.
        choice: the size of a sample by `Generator.choice` or by polars.
        test, train: the sizes of the parts of a stratified split.
        folds: the number of stratified folds.
        classes: the size of each class, if it is stratified.
    """

    rows: int
    seed: int
    draw: int = 0
    generator: str = "RandomState"
    skip: int = 0
    choice: int = 0
    test: int = 0
    train: int = 0
    folds: int = 0
    classes: tuple[int, ...] = ()

    @classmethod
    def of(cls, *args: object) -> Shuffle:
        """The shuffle that `shuffled` has as its arguments after the position."""
        digits = [arg.value for arg in args[:3] if isinstance(arg, Literal) and arg.type == "number"]
        if not 2 <= len(digits) == len(args[:3]) or not all(re.fullmatch("[0-9]{1,10}", it) for it in digits):
            raise Unsupported(
                "The seed and the row count of a shuffle must be public whole numbers.",
                todo="Write the seed as a literal to publish it.",
            )
        rows, seed, draw, *_ = *map(int, digits), 0
        match args[3:]:
            case []:
                return cls(rows, seed, draw)
            case [Literal(type="string", value=text), *rank] if recipe := _RECIPE.fullmatch(text):
                skip, choice, test, train, folds = map(int, recipe.groups("0")[1:-1])
                classes = tuple(map(int, (recipe[7] or "").split()))
                shuffle = cls(rows, seed, draw, recipe[1], skip, choice, test, train, folds, classes)
                if shuffle.recipe and len(rank) == bool(classes):
                    check_limits(shuffle)
                    return shuffle
        raise Unsupported("The recipe of a shuffle is malformed, or is not public.")

    @property
    def recipe(self) -> str:
        """The argument that states the fields after `draw`; "" if they have their defaults."""
        words = [
            self.generator,
            *(f"{name} {getattr(self, name)}" for name in _COUNTS if getattr(self, name)),
        ]
        words += ["classes", *map(str, self.classes)] if self.classes else []
        return "" if words == ["RandomState"] else " ".join(words)

    @property
    def is_seeded(self) -> bool:
        """Whether it reads a generator."""
        return self.generator != "unshuffled"

    def to_call(self, position: Expr, *rank: Expr) -> Call:
        """The place that the shuffle gives the row at this position. A stratified one also takes its `class_ranks`."""
        numbers = self[:3] if self.draw or self.recipe else self[:2]
        settings = [Literal(type="number", value=str(number)) for number in numbers]
        settings += [Literal(type="string", value=self.recipe)] if self.recipe else []
        return call("shuffled", position, *settings, *rank)

    def random_words(self) -> generators.Words:
        """The outputs of its generator after the skipped ones."""
        from zkp_nb.formats.plan import generators, small_rng

        others = {"default_rng": generators.pcg64, "SmallRng": small_rng.xoshiro256}
        start = others.get(self.generator, generators.mt19937)
        return islice(start(self.seed), self.skip, None)

    def draw_row_order(self, words: generators.Words) -> Sequence[int]:
        """The rows that one draw takes, in their order."""
        from zkp_nb.formats.plan import generators, small_rng

        if self.generator == "SmallRng" and self.choice:
            return small_rng.sample_rows(words, self.rows, self.choice)
        if self.generator == "SmallRng":
            return small_rng.shuffle_rows(words, self.rows)
        if self.folds:
            return generators.rows_by_stratified_fold(
                words if self.is_seeded else None, self.classes, self.folds
            )
        if self.test:
            return generators.stratified_split(words, self.classes, self.test, self.train)
        if self.choice:
            return generators.sample_rows(words, self.rows, self.choice)
        return generators.permute(words, range(self.rows))

    def inverse_permutation(self) -> Sequence[int]:
        """The place of each row, which is the inverse of the permutation. Rows that are not drawn come last."""
        words = self.random_words()
        for _ in range(self.draw):
            self.draw_row_order(words)
        order = self.draw_row_order(words)
        places = array("I", [self.rows]) * self.rows
        for place, row in enumerate(order):
            places[row] = place
        if len(order) < self.rows:
            left_out = (row for row, place in enumerate(places) if place == self.rows)
            for place, row in enumerate(left_out, len(order)):
                places[row] = place
        return places

    def class_ranks(self) -> Sequence[int]:
        """For rows that are sorted by class, `rank() OVER (ORDER BY class DESC)`. It determines every class size."""
        from zkp_nb.formats.plan import generators

        ranks = array("I")
        for members in generators.class_ranges(self.classes):
            ranks += array("I", [self.rows - members.stop + 1]) * len(members)
        return ranks

    def columns(self) -> Sequence[Sequence[int]]:
        """The place of each row and, if it is stratified, the rank of its class. Callers must not change them."""
        return _columns_of(self)


def without_class_sizes(text: str) -> str:
    """Leaves the class sizes out of each recipe in a text. With the seed, they give each row's label."""
    return _CLASS_SIZES.sub(" …", text)


@lru_cache(maxsize=2)
def _columns_of(shuffle: Shuffle) -> Sequence[Sequence[int]]:
    """Cached, because all parts of a split draw the same, for their witnesses and for their programs."""
    places = shuffle.inverse_permutation()
    return (places, shuffle.class_ranks()) if shuffle.classes else (places,)


def _is_consistent(shuffle: Shuffle) -> bool:
    if max(shuffle.choice, shuffle.test + shuffle.train, shuffle.folds) > shuffle.rows:
        return False
    if not shuffle.is_seeded and (not shuffle.folds or shuffle.seed or shuffle.draw or shuffle.skip):
        return False
    if shuffle.generator == "SmallRng":
        is_plain = not (shuffle.draw or shuffle.skip or shuffle.classes)
        return is_plain and shuffle.choice < shuffle.rows
    if not shuffle.classes:
        return not shuffle.choice or shuffle.generator == "default_rng"
    has_one_scheme = bool(shuffle.test) != bool(shuffle.folds) and not shuffle.choice
    return has_one_scheme and sum(shuffle.classes) == shuffle.rows and shuffle.generator != "default_rng"


def _verifier_cost(shuffle: Shuffle) -> int:
    from zkp_nb.formats.plan import generators

    passes = 2 if shuffle.classes or shuffle.choice else 1
    return shuffle.skip + passes * max(shuffle.rows, generators.STATE_WORDS) * (shuffle.draw + 1)


def check_limits(*shuffles: Shuffle) -> None:
    """Refuses shuffles that numpy does not make, or that together cost the verifier too much."""
    if any(shuffle.rows < 1 or not 0 <= shuffle.seed < 2**32 for shuffle in shuffles):
        raise Unsupported("A shuffle needs at least one row, and a seed from 0 to 2^32 - 1.")
    if sum(shuffle.rows for shuffle in shuffles) > MAX_ROWS:
        cause = f"A step can prove the shuffles of at most {MAX_ROWS:,} rows."
        raise Unsupported(Reason(cause, "Assign each sample or split to a variable, in a cell of its own."))
    if any(
        (shuffle.test or shuffle.folds) and not 2 <= len(shuffle.classes) <= MAX_CLASSES
        for shuffle in shuffles
    ):
        cause = f"An exact stratified split needs 2 to {MAX_CLASSES} classes."
        raise Unsupported(Reason(cause, "Stratify by a column with so many values, or not at all."))
    if not all(map(_is_consistent, shuffles)):
        raise Unsupported("The recipe of a shuffle does not fit its rows or its generator.")
    if sum(map(_verifier_cost, shuffles)) > MAX_DRAWN:
        cause = f"Repeated shuffles can be proven up to {MAX_DRAWN:,} rows in all."
        raise Unsupported(Reason(cause, "Give each draw an integer seed of its own."))


@shared_by()
def shuffles_of(plan: Plan) -> list[Shuffle]:
    """The distinct shuffles of a plan."""
    parts = (part for step in operators_of(plan) for part in parts_of(step))
    calls = (part for part in parts if type(part) is Call and part.function == "shuffled")
    return [*dict.fromkeys(Shuffle.of(*part.args[1:]) for part in calls)]


def is_plain_split(plan: Plan) -> bool:
    """Whether the row order of its one table decides no more than which rows a split draws, and their order."""
    shown = columns_of(*expressions_of(plan)) if isinstance(plan, op.Project) else None
    rows = plan.input if isinstance(plan, op.Project) else plan
    match rows.input if isinstance(rows, op.Sort) else rows:
        case op.Filter(input=op.Scan(position=position), predicate=predicate):
            is_drawn = _is_two_sided_range(predicate) or bool(shuffles_of(plan))
            return shown is not None and position not in shown and is_drawn
    return False


def _is_two_sided_range(predicate: Expr) -> bool:
    """Whether it selects the rows inside or outside two bounds. The first or last rows of a table have only one."""
    match predicate:
        case Call(function="not", args=(term,)):
            return _is_two_sided_range(term)
        case Call(
            function="and", args=(Call(function=">=", args=(low, _)), Call(function="<", args=(high, _)))
        ):
            return low == high
    return False


def free_numbering_plan(table: str, position: str) -> Plan:
    """The plan that gives each row of a table a place from 1 on, in an order that the prover chooses."""
    place = f"{position} place"
    rows = op.Window(
        input=op.Scan(table=table, position=position),
        measures=(op.Measure(name=place, function="row_number"),),
    )
    in_order = op.Sort(input=rows, keys=(op.SortKey(expr=Column(name=position)),))
    return op.Project(input=in_order, columns=(op.Named(name="place", expr=Column(name=place)),))


@shared_by()
def is_free_numbering(plan: Plan) -> bool:
    """Whether it is a plan of `free_numbering_plan`."""
    if not (isinstance(plan, op.Project) and len(plan.columns) == 1):  # Building the other plan is slow.
        return False
    scan = next(operators_of(plan))
    return isinstance(scan, op.Scan) and plan == free_numbering_plan(scan.table, scan.position or "")
