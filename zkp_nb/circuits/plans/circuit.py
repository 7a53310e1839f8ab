"""The constraint system of one plan: its witness columns, its constraints, and the prover's public choices.

Prover and verifier run the same lowering. Only the prover has data, so every witness is given as a function that the
verifier never calls.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from enum import Enum, IntEnum, auto
from functools import partial
from math import prod
from typing import TYPE_CHECKING, Any, Final, Literal, TypeAlias, TypeVar, cast

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.constraints import Balance, Constraint, Copy, Side, Zero, cells_of
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.leaks import Choice, Leak, Reveals
from zkp_nb.circuits.plans.sign_bits import multiply_out
from zkp_nb.circuits.plans.terms import ONE, Form, Term, Wire, evaluate, evaluate_words, lift, products_of
from zkp_nb.circuits.programs.usage import Property
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

if TYPE_CHECKING:
    from zkp_nb.circuits.plans.strict.mode import StrictMode
    from zkp_nb.formats.cells.columns import Column
    from zkp_nb.table import Table

Version: TypeAlias = Literal[1, 2, 3, 4, 5]

Scans: TypeAlias = Literal["none", "groups", "all"]
"""Which circuits for many rows a plan of version 4 uses. `groups` has no tables of combinations."""

Suitable: TypeAlias = Callable[[], Iterable[int]]
"""Gives the options of a choice with which the prover's rows can be proven, the best first."""

LEAN: Final = 5
"""The version with the lean circuits (specification: lean circuits). It holds every plan that `LATEST` does."""

LEAN_FORMAT: Final = 12
"""The format version of a statement of that version."""

LATEST: Final = 4
"""The newest version that changes what a plan may hold. Methods and shared circuits are proven in it."""

USUAL: Final = 3
"""The version for partitions, and for any plan that needs nothing of a later one, so that more verifiers read it."""

WIDTHS: Final = (64, 128, 192)
"""The widths of range checks that a prover chooses from."""

DEFAULT_WIDTH: Final = 128
"""The width of a prover that withholds its choices."""

SMALL: Final = 256
"""Spaces of up to this many rows are so cheap that the prover discloses nothing to speed them up."""

MANY_ROWS: Final = 4096
"""From version 4 on, aggregates of more rows use the circuits of `scans`."""

MAX_CONSTRAINTS: Final = 2000
"""More do not fit one ledger entry. The limit also bounds the work that a forged statement causes."""

MAX_SHARED_CONSTRAINTS: Final = 10_000
"""The same from version 4 on, whose entries are larger."""

_FIELD: Final = ColumnType.decimal(0, 128)
_WORD: Final = ColumnType.integer()

T = TypeVar("T")


class Repetition(IntEnum):
    """Whose rows the joins of a plan may repeat, as the strategies of its proof show."""

    RIGHT = auto()
    """Only those of the right sides: no left row has two partners."""
    ONE_SIDE = auto()
    """In each join, those of one side."""
    BOTH_SIDES = auto()


class Subject(Enum):
    """What a choice decides. The prover of a partition treats each differently; no constraint depends on it."""

    SIZE = auto()
    """A size, or anything else for which a greater number also suits the data."""
    JOIN = auto()
    WINDOW = auto()
    ASCII = auto()
    FLOATS = auto()


class TooManyConstraints(Unsupported):
    """A circuit exceeds the limit of its version."""


class TooNarrow(StatementError):
    """A compared number needs a wider range check."""


class Circuit:
    """Collects what a plan is lowered to.

    Args:
        width: no range check is wider. Any of `WIDTHS` is sound; one that is too small cannot be satisfied.
        choices: those that the prover made; None for the prover.
        tables: the data by dataset id, for the prover.
        version: of the lowering. All versions are pinned, so their constraints never change.
    """

    def __init__(
        self, width: int, choices: Sequence[int] | None = None, tables: Mapping[str, Table] | None = None,
        version: Version = 1,
    ) -> None:  # fmt: skip
        self.width, self.proving, self.version = width, tables is not None, version
        self.constraints: dict[Constraint, None] = {}
        self.choices: list[int] = []
        self.described_choices: list[Choice] = []
        self._column = ""
        self.witness_types: dict[int, list[ColumnType]] = {}
        self.proven_types: dict[tuple[str, int], Property] = {}
        """What its constraints prove of the types of committed columns, by dataset id and column number."""
        self.untyped: set[tuple[str, int]] = set()
        """Committed columns whose cells it only moves or fixes, so that it does not rely on their types."""
        self.copied: frozenset[int] = frozenset()
        """The numbers of the output columns that are compared exactly, even in a rounded type; from version 2 on."""
        self.grounded: dict[Wire, tuple[int, int]] = {}
        """Intervals that hold on all rows without relying on the window of a large table."""
        self.bounded: dict[Wire, tuple[int, int]] = {}
        """The intervals that comparisons on all rows prove of committed columns."""
        self.replaceable_windows: dict[Wire, tuple[int, int]] = {}
        """Columns of large tables with their intervals. Bounds within these replace the range check of the window."""
        self.looked_up: list[tuple[Wire, Wire]] = []
        """Pairs of committed columns. A lookup proves that each cell of the first is one of the second."""
        self.hides_magnitudes = False
        """The prover takes no windows, and the full width of every range check."""
        self.has_tight_windows = False
        """The intervals of large columns exceed their windows by less, so more products are known to fit int64."""
        self.withholds_choices = False
        """The prover takes the default of each choice that the data allow, so only the others reveal anything."""
        self.is_strict = False
        """The plan fixes every tolerance, margin and type. The lowering then sets `strict`."""
        self.strict: StrictMode | None = None
        self.has_float_defaults = True
        """Whether that includes the choices about floats. No constraint depends on it."""
        self.default_strings = 0
        """The distinct strings for which the default sizes have room."""
        self._is_about_output = False
        self.is_part = False
        """Whether it covers one partition. All share choices, so widths are fixed and windows have no unit or slack."""
        self.has_totals = False
        """Whether it takes a shortcut for totals, which gives the results in the space of one row more bits."""
        self.sums_shuffles = False
        """Whether its programs hold a weighted sum of each shuffle, and no list."""
        self.has_gates = False
        """Whether the constraints on single numbers become gates, which makes products cheaper than lookups."""
        self.held: Mapping[int, int] = {}
        """If the prover has only a range of some tables' rows: how many, by the row count of the whole table."""
        self.settled_ties: tuple[int, ...] = ()
        """The numbers of the operators whose ties it proves not to matter."""
        self.has_total_order = False
        """Whether it proves that no two rows of the output are tied in its order."""
        self.has_distinct_keys = False
        """The same, and not even rows that are equal in all columns."""
        self.repetition = Repetition.RIGHT
        self.hides_groups = False
        """The prover sizes the spaces of groups as if it hid magnitudes. It serves to foresee the size of a proof."""
        self.scans: Scans = "all"
        self.task_rows: dict[Constraint, int] = {}
        """For a constraint that is proven together with those of a larger space, the rows of that space."""
        self.published_order = 0
        """The leading sort keys by which the verifier checks the order of the output's published values."""
        self.string_literals: list[str] = []
        self._given, self._tables = choices, tables or {}
        self._cells: dict[Wire, Integers] = {}
        self._spaces: dict[int, Space] = {}
        self._made: dict[Hashable, Any] = {}
        self._deferred: list[Callable[[], None]] = []
        self._is_finished = False

    @property
    def is_resolved(self) -> bool:
        """Whether the plan has its conversions written out, so that the lowering must preserve every value."""
        return self.version > 2

    @property
    def is_lean(self) -> bool:
        """Whether it uses the lean circuits."""
        return self.version >= LEAN

    def is_large(self, rows: int) -> bool:
        """Whether a space of that size uses the circuits of `scans`."""
        return self.version > 3 and rows > MANY_ROWS and self.scans != "none"

    def once(self, key: Hashable, make: Callable[[], T]) -> T:
        """Builds a gadget on the first request for its key, and caches it."""
        if key not in self._made:
            self._made[key] = make()
        return cast("T", self._made[key])

    def defer(self, action: Callable[[], None]) -> None:
        """Runs an action at the end, so that one constraint can cover everything collected until then."""
        self.check_open()
        self._deferred.append(action)

    def check_open(self, *, is_closed: bool = False) -> None:
        """Refuses a witness column that comes after the deferred constraint that would prove it."""
        if is_closed or self._is_finished:
            raise StatementError("A gadget of the plan was extended after its constraint was made.")

    def check_whole(self) -> None:
        """Refuses a gadget whose witness depends on all rows, if the prover has only a range of them."""
        if self.held:
            raise Unsupported("The plan cannot be evaluated on a range of rows.")

    def run_deferred(self) -> None:
        """Runs the deferred actions."""
        while self._deferred:
            self._deferred.pop(0)()

    def finish(self, committed: Collection[int]) -> None:
        """Adds the deferred constraints. `committed` has the row counts of the inputs and the output."""
        self.run_deferred()
        self._is_finished = True
        # A constraint is stated on the rows of some table, and a statement needs a constraint that reads one.
        parts = [
            part
            for constraint in self.constraints
            for part in (constraint.summed_sides if isinstance(constraint, Balance) else [constraint])
        ]
        lacking = {each.rows for each in parts}.difference(committed, self.witness_types)
        for rows in sorted(lacking) if parts else [1]:
            self.space(rows).bit(partial(integers.full, self.space(rows).held, 0))

    def space(self, rows: int) -> Space:
        """The columns with that many rows."""
        return self._spaces.setdefault(rows, Space(self, rows))

    def pair_space(self, rows: int) -> Space:
        """The space in which a join lists its pairs."""
        return self.space(rows)

    @contextmanager
    def column_scope(self, column: str) -> Iterator[None]:
        """Attributes choices to this column of the plan or of the output."""
        outer, self._column = self._column, column
        try:
            yield
        finally:
            self._column = outer

    def choose(
        self, options: int, pick: Callable[[], int], reveals: Reveals, subject: Subject = Subject.SIZE,
        suitable: Suitable | None = None,
    ) -> int:  # fmt: skip
        """A public number below `options`, which the prover picks. Every option must be sound.

        Args:
            suitable: for provers of ranges of rows, which must agree; by default the picked option and all greater.
        """
        at = len(self.choices)
        chosen = pick() if self._given is None else self._given[at] if at < len(self._given) else -1
        if not 0 <= chosen < options:
            raise StatementError("The choices of the statement do not fit its plan.")
        self.choices.append(chosen)
        self.describe_choice(chosen, reveals)
        return chosen

    def describe_choice(self, chosen: int, reveals: Reveals) -> None:
        """Lists what a public decision of the prover tells."""
        if not self._is_about_output:
            self.described_choices.append(Choice(chosen, reveals, self._column))

    def withhold_choices(self, output_rows: int, output_columns: int) -> None:
        """Turns on the defaults of `prefer`, for an output of this shape."""
        self.withholds_choices = self.hides_magnitudes = True
        self.default_strings = max(32, 2 * (output_rows + output_columns))

    def prefer(
        self, default: int, options: int, pick: Callable[[], int], reveals: Reveals,
        subject: Subject = Subject.SIZE, suitable: Suitable | None = None, *,
        allows: Callable[[], object] | None = None,
    ) -> int:  # fmt: skip
        """Like `choose`, but a prover that withholds its choices takes `default`, which must not depend on the data.

        Args:
            allows: whether the data allow the default although another option is picked; by default if it is greater.
        """
        has_default = self.withholds_choices and (self.has_float_defaults or subject is not Subject.FLOATS)
        if not has_default or self._is_about_output:
            return self.choose(options, pick, reveals, subject, suitable)
        default = min(max(default, 0), options - 1)

        def pick_default() -> int:
            picked = pick()
            return default if (allows() if allows else picked < default) else picked

        def deviation(chosen: int) -> Leak | None:
            if chosen == default:
                return None
            return reveals(chosen) or Leak("{subject} does not fit the default form of the proof")

        return self.choose(options, pick_default, deviation, subject)

    @contextmanager
    def output_scope(self) -> Iterator[None]:
        """Marks choices that follow from the output's cells alone. They need no default, since it is published."""
        outer, self._is_about_output = self._is_about_output, self.withholds_choices
        try:
            yield
        finally:
            self._is_about_output = outer

    def join_strategy(self, right_rows: int, cheapest: Callable[[], int]) -> int:
        """The strategy that the prover takes for a join with a right space of that size."""
        return cheapest()

    def window_range(self, column: tuple[str, int], cells: Integers) -> tuple[int, int]:
        """The least and the greatest number that the prover's window of a committed column must hold."""
        return int(cells.min(initial=0)), int(cells.max(initial=0))

    def note_limits(self, sizes: Callable[[], Integers], limits: Sequence[int]) -> None:
        """Notes that the statement may tell whether the greatest size reaches 2^limit, for each limit.

        No constraint depends on it. Only a privacy review reads the sizes, which are those of the live rows, or -1.
        """

    def note_bounds(self, column: Wire, least: int, most: int) -> None:
        """Records that constraints prove a column to lie in an interval on all rows, without relying on its window."""
        known = self.bounded.get(column, (least, most))
        self.bounded[column] = max(least, known[0]), min(most, known[1])

    def add(self, constraint: Constraint) -> None:
        """Adds a constraint; a repeated one is added once."""
        self.constraints[constraint] = None
        if len(self.constraints) > (limit := MAX_SHARED_CONSTRAINTS if self.version > 3 else MAX_CONSTRAINTS):
            raise TooManyConstraints(
                f"The plan is too large for one receipt: it needs more than {limit:,} constraints.",
                todo="Split it into several steps or outputs.",
            )

    def balance(self, left: Sequence[Side], right: Sequence[Side], copies: tuple[Copy, ...] = ()) -> None:
        """Adds a `Balance`, after making the keys of its sides linear."""

        def linearize(side: Side) -> Side:
            key = tuple(term.flat() for term in side.key)
            amounts = tuple(term.flat() if self.version == 1 else term for term in side.amounts)
            return Side(side.rows, side.weight.flat(), key, amounts)

        self.add(Balance(tuple(map(linearize, left)), tuple(map(linearize, right)), copies))

    def ordered_balance(self, live: Side, listed: Side, copies: tuple[Copy, ...]) -> None:
        """Requires the rows of weight 1 to have, in their order, the keys of all rows of another space."""
        self.check_whole()
        assert listed.weight == ONE
        assert live.key[0] == listed.key[0] == ONE  # It makes the sides agree in their numbers of rows.
        left, right = (
            Side(side.rows, side.weight.flat(), tuple(term.flat() for term in side.key))
            for side in (live, listed)
        )
        self.add(Balance((left,), (right,), copies, is_ordered=True))

    def allocate(self, rows: int, type_: ColumnType, cells: Callable[[], Integers]) -> Wire:
        """A new column of the witness table with that many rows."""
        types = self.witness_types.setdefault(rows, [])
        wire = Wire("", rows, len(types))
        types.append(type_)
        if self.proving:
            self._cells[wire] = integers.compacted(integers.downcast(cells()))
        return wire

    def cells(self, wire: Wire) -> Integers:
        """The cells of a wire, for the prover."""
        if wire not in self._cells:
            self._cells[wire] = cells_of(wire, self._tables.get(wire.dataset))
        return integers.widened(self._cells[wire])

    def stored_cells(self, wire: Wire) -> Integers:
        """Like `cells`, but a committed column may be left in its encoding, which saves converting all of it."""
        return cells_of(wire, self._tables[wire.dataset], np.asarray) if wire.dataset else self.cells(wire)

    def are_equal_columns(self, *wires: Wire | None) -> bool:
        """Whether these are committed columns with equal cells, for the prover. It converts no cell to an integer."""
        parts = [
            part
            for wire in wires
            if wire and wire.step == 1 and (table := self._tables.get(wire.dataset))
            for part in table.columns[wire.column].parts
            if part.label == wire.part
        ]
        return len(parts) == len(wires) and all(map(parts[0].equals, parts[1:]))

    def has_moved_cells(self, ours: Wire | None, places: Places, theirs: Wire | None) -> bool:
        """Whether one committed column has the cells of another at these places. It converts no cell to an integer."""
        if not (ours and theirs and ours.dataset and theirs.dataset):
            return False
        source, target = self.stored_cells(ours), self.stored_cells(theirs)
        return source.dtype == target.dtype and np.array_equal(np.take(source, places, axis=0), target)

    def columns(self) -> list[Column]:
        """The columns of the inputs and the output, for the prover."""
        return [column for table in self._tables.values() for column in table.columns]

    def witness_wires(self) -> dict[int, list[Wire]]:
        """All witness columns by number of rows."""
        return {
            rows: [Wire("", rows, number) for number in range(len(types))]
            for rows, types in self.witness_types.items()
        }

    def compact_cells(self, wires: Iterable[Wire]) -> dict[Wire, Integers]:
        """The cells of witness columns as they are stored, for the prover. Arithmetic needs them `widened`."""
        return {wire: self._cells[wire] for wire in wires}

    def witness_columns(
        self, wires: Mapping[int, Sequence[Wire]] | None = None
    ) -> dict[int, tuple[Column, ...]]:
        """The prover's witness columns by number of rows. Their types depend on the plan alone, so reveal nothing.

        Args:
            wires: those to return; by default all.
        """
        from zkp_nb.formats.cells.columns import Column, IntegerPart  # A verifier needs no cells.

        def column(number: int, wire: Wire) -> Column:
            rows, numbers = wire.rows, self._cells[wire]
            type_ = self.witness_types[rows][wire.column]
            if rows > MANY_ROWS and type_.kind != "bool" and numbers.dtype != object:
                part = IntegerPart("value", np.ascontiguousarray(numbers), is_wide=type_.wide)
                return Column(f"w{number}", type_, False, (part,))
            dtype = np.bool_ if type_.kind == "bool" else np.int64
            cells = integers.to_field(numbers) if type_.wide else numbers.astype(dtype, copy=False)
            return Column.of(f"w{number}", type_, [np.ascontiguousarray(cells)], None)

        return {
            rows: tuple(column(number, wire) for number, wire in enumerate(of_table))
            for rows, of_table in (self.witness_wires() if wires is None else wires).items()
        }


class Space:
    """All columns with one number of rows: those of committed tables, and those of one witness table.

    Attributes:
        held: the number of rows whose cells the prover has. No constraint depends on it.
    """

    def __init__(self, circuit: Circuit, rows: int) -> None:
        self.circuit, self.rows, self.held = circuit, rows, circuit.held.get(rows, rows)
        self._stored: dict[Term, Term] = {}
        self.sign_bits: dict[Form, Term] = {}
        """Bits that are proven on all rows to be `term >= 0`, each with its term."""
        self._varying: dict[Term, Term] = {}
        """The stored terms without their constants."""
        self._wide: dict[Term, Integers] = {}
        """The latest values that are Python integers, since a term is checked, measured and split in succession."""

    def term(self, wire: Wire, low: int, high: int) -> Term:
        """A column as a term."""
        return Term((((wire, 1),), 0), low, high, self)

    @property
    def index(self) -> Term:
        """The row number."""
        return self.term(Wire("", self.rows, 0, "index"), 0, self.rows - 1)

    def first(self, count: int) -> Term:
        """1 on the first rows."""
        if count in (0, self.rows):
            return lift(int(count > 0))
        return self.term(Wire("", self.rows, count, "first"), 0, 1)

    def values(self, term: Term) -> Integers:
        """A term on every row, for the prover."""
        if term in self._wide:
            return self._wide[term]
        values = evaluate(term, self.held, self.circuit.cells)
        if values.dtype == object and self.held > MANY_ROWS:
            self._wide = dict([*self._wide.items()][-1:]) | {term: values}
        return values

    def values_at(self, term: Term, places: Places) -> Integers:
        """A term on a few rows, for the prover."""

        def cells_of_wire(wire: Wire) -> Integers:
            stored = self.circuit.stored_cells(wire)[places]
            return stored if stored.dtype == object else integers.of_cells(stored)

        return evaluate(term, len(places), cells_of_wire)

    def estimates(self, term: Term) -> Integers:
        """A term on every row as floats, each within a few last bits; for the prover. A product is not formed."""
        if not term.is_product:
            return integers.to_floats(self.values(term))
        ((coefficient, factors),) = products_of(term, self.held, self.circuit.cells)
        return np.asarray(prod(map(integers.to_floats, factors), start=float(coefficient)))

    def total(self, term: Term, mask: Integers) -> int:
        """The sum of a term over some rows, for the prover."""
        products = products_of(term, self.held, self.circuit.cells)
        weight = [] if mask.all() else [mask.astype(np.int64)]
        return integers.total_of_products(
            [(own, [*factors, *weight]) for own, factors in products], self.held
        )

    def sort_values(self, term: Term) -> Integers:
        """Like `values`, but only for comparing rows, so a committed uint64 column is not converted."""
        return self.circuit.cells(term.wire) if term.wire else self.values(term)

    def words(self, term: Term) -> Integers:
        """Like `values`, modulo 2^64, as uint64."""
        return evaluate_words(term, self.held, self.circuit.cells)

    def word(self, low: int, high: int, cells: Callable[[], Integers]) -> Term:
        """Like `wire`, for honest cells that fit int64. They are cheaper to commit, but equally unconstrained."""
        return self.term(self.circuit.allocate(self.rows, _WORD, cells), low, high)

    def wire(self, low: int, high: int, cells: Callable[[], Integers]) -> Term:
        """An unconstrained witness column. The caller's constraints must imply the interval on live rows."""
        return self.term(self.circuit.allocate(self.rows, _FIELD, cells), low, high)

    def bit(self, cells: Callable[[], Integers], *, proven: bool = True) -> Term:
        """A witness column that is 0 or 1 on every row; unless `proven`, the caller's constraints must imply that."""
        bit = self.term(self.circuit.allocate(self.rows, ColumnType("bool"), cells), 0, 1)
        if proven:
            self.circuit.add(Zero(self.rows, ONE, (bit * (bit - 1),)))
        return bit

    def stored(self, term: Term, *, is_word: bool = False) -> Term:
        """A witness column that equals the term on every row; in a lean circuit, any such linear term."""
        if self.circuit.is_lean and term not in self._stored and (known := self._linear_equivalent(term)):
            return known.within(term.low, term.high)
        if term not in self._stored:
            allocate = self.word if is_word else self.wire
            stored = self._stored[term] = allocate(term.low, term.high, lambda: self.values(term))
            # Put together by hand: subtracting could store the term again.
            linear = ((*term.linear[0], (stored.linear[0][0][0], -1)), term.linear[1])
            self.circuit.add(Zero(self.rows, ONE, (Term(linear, 0, 0, self, term.products),)))
            if self.circuit.is_lean:
                self._varying[term - term.linear[1]] = stored - term.linear[1]
        return self._stored[term].within(term.low, term.high)

    def _linear_equivalent(self, term: Term) -> Term | None:
        """Returns a linear term with the same value on every row, if that needs no further column."""
        if linear := multiply_out(term, self.sign_bits):
            return linear
        constant = term.linear[1]
        for sign in (1, -1):
            if known := self._varying.get((term - constant) * sign):
                return known * sign + constant
        return None
