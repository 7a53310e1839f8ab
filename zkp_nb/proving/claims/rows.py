"""Claims about table transformations: concatenation, sampling, grouping, reshaping and joins."""

from __future__ import annotations

from collections.abc import Iterable

from zkp_nb.circuits.statement import Statement
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, call, first_that_holds, of_a_parent, resolved
from zkp_nb.proving.statements.rows.anti_join_rows import state_without
from zkp_nb.proving.statements.rows.balance import state_balance
from zkp_nb.proving.statements.rows.concat import state_append, state_concat
from zkp_nb.proving.statements.rows.hconcat import state_side_by_side
from zkp_nb.proving.statements.rows.labelled_concat import state_labelled
from zkp_nb.proving.statements.rows.nulls import state_drop_nulls
from zkp_nb.proving.statements.rows.sampling import state_sample


def concat(*frames: object) -> Claim:
    """Claims that the frame is the concatenation of other frames. If it keeps their row order, that is proven too.

    Args:
        frames: 2 to 8 frames or datasets.

    Examples:
        >>> jan = pd.DataFrame({"price": [10, 20]})
        >>> feb = pd.DataFrame({"price": [60]})
        >>> pd.concat([jan, feb]).zkp.prove(zkp.concat(jan, feb)).status
        'proven'
    """

    def state(subject: BoundTable) -> Statement:
        return state_concat([resolved(subject, frame) for frame in frames], subject)

    return Claim(f"concat(<{len(frames)} frames>)", state)


def labelled_concat(*frames: object, into: str) -> Claim:
    """Claims that the frame concatenates other frames in order, with a column that labels each row's source.

    Args:
        frames: 2 to 8 frames or datasets.
        into: the label column, which is constant for each source frame. The labels are disclosed.

    Examples:
        >>> jan = pd.DataFrame({"price": [10, 20]})
        >>> feb = pd.DataFrame({"price": [60]})
        >>> out = pd.concat([jan.assign(month=1), feb.assign(month=2)])
        >>> out.zkp.prove(zkp.labelled_concat(jan, feb, into="month")).status
        'proven'
    """

    def state(subject: BoundTable) -> Statement:
        return state_labelled([resolved(subject, frame) for frame in frames], subject, into)

    return Claim(f"labelled_concat(<{len(frames)} frames>, into={into!r})", state)


def side_by_side(*frames: object) -> Claim:
    """Claims that the frame combines the columns of other frames, row by row.

    Args:
        frames: 2 to 8 frames or datasets of equal length.

    Examples:
        >>> ages = pd.DataFrame({"age": [40, 65]})
        >>> incomes = pd.DataFrame({"income": [50, 30]})
        >>> pd.concat([ages, incomes], axis=1).zkp.prove(zkp.side_by_side(ages, incomes)).status
        'proven'
    """

    def state(subject: BoundTable) -> Statement:
        return state_side_by_side([resolved(subject, frame) for frame in frames], subject)

    return Claim(f"side_by_side(<{len(frames)} frames>)", state)


def append() -> Claim:
    """Claims that the frame starts with the rows of its parent, in order: rows were only appended.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20]})
        >>> out = pd.concat([df, pd.DataFrame({"price": [60]})])
        >>> out.zkp.prove(zkp.append(), parents=df).status
        'proven'
    """
    return Claim("append()", of_a_parent(state_append))


def slice(start: int | None = None, end: int | None = None) -> Claim:
    """Claims that the frame is a contiguous range of its parent's rows, in order.

    `df.head(10)` is `slice(0, 10)`, and `df.tail(10)` is `slice(-10)`.

    Args:
        start: the position of the first row, from 0. A negative position counts from the end.
        end: the position after the last row; by default the end of the parent.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.head(2)
        >>> out.zkp.prove(zkp.slice(0, 2), parents=df).status
        'proven'
    """

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.selecting import state_slice

        return state_slice(parent, child, start, end)

    return Claim(call("slice", start, end), of_a_parent(state))


def sample(seed: str) -> Claim:
    """Claims that the frame is the random sample of its parent that a public seed selects, up to 1,000 rows.

    Args:
        seed: a string that the prover could not choose freely; see `sample_rows`.

    Examples:
        >>> df = pd.DataFrame({"id": range(10)})
        >>> out = df.iloc[zkp.sample_rows(len(df), 3, "beacon round 4711")]
        >>> out.zkp.prove(zkp.sample("beacon round 4711"), parents=df).status
        'proven'
    """
    state = of_a_parent(lambda parent, child: state_sample(parent, child, seed))
    return Claim(call("sample", seed), state)


def drop_nulls(*columns: str) -> Claim:
    """Claims that the frame is its parent without the rows that have a null in these columns, by default in any.

    Examples:
        >>> df = pd.DataFrame({"price": [10, None, 60]})
        >>> out = df.dropna()
        >>> out.zkp.prove(zkp.drop_nulls("price"), parents=df).status
        'proven'
    """
    state = of_a_parent(lambda parent, child: state_drop_nulls(parent, child, columns))
    return Claim(call("drop_nulls", *columns), state)


def drop_duplicates(*subset: str) -> Claim:
    """Claims that the frame is its parent without duplicate rows.

    Args:
        subset: the columns to compare; by default all. One row of each set of duplicates is kept.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 1]})
        >>> out = df.drop_duplicates()
        >>> out.zkp.prove(zkp.drop_duplicates(), parents=df).status
        'proven'
    """

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.selecting import state_drop_duplicates

        return state_drop_duplicates(parent, child, subset)

    return Claim(call("drop_duplicates", *subset), of_a_parent(state))


def class_balance(label: str, *others: object, values: Iterable[object] | None = None) -> Claim:
    """Claims the number of rows in each class, for this frame and optionally others, such as the parts of a split.

    Args:
        label: the class column.
        others: frames or datasets.
        values: the class labels. Needed if they are strings and a part is a dataset whose frame is not in memory.

    Examples:
        >>> df = pd.DataFrame({"label": [0, 1, 1]})
        >>> print(df.zkp.prove(zkp.class_balance("label")))
        By label, `df` has 2 rows with 1 (about 66.67 %) and 1 row with 0 (about 33.33 %). [proven]
    """
    known = None if values is None else list(values)

    def state(subject: BoundTable) -> Statement:
        parts = [subject, *(resolved(subject, other) for other in others)]
        return state_balance(parts, label, known)

    return Claim(f"class_balance({label!r}, <{len(others)} other frames>)", state)


def rows_without(other: object) -> Claim:
    """Claims that the frame has the rows of its parent that do not occur in another frame.

    Whole rows are compared, and null equals null. Duplicates are kept, as in an anti join on all columns; for SQL's
    EXCEPT, add a `drop_duplicates` step. If `other` is a subset of the parent and one or two columns are a unique key
    of the parent, the sentence says so and the proof needs no witness table.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 3, 4]})
        >>> test = df.iloc[[1]]
        >>> out = df.drop(test.index)
        >>> out.zkp.prove(zkp.rows_without(test), parents=df).status
        'proven'
    """

    def state(subject: BoundTable) -> Statement:
        right = resolved(subject, other)
        parents = [each for each in subject.parent() if each.dataset_id != right.dataset_id]
        return first_that_holds(parents, subject, lambda left, child: state_without(left, right, child))

    return Claim("rows_without(<frame>)", state)
