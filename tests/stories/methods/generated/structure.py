"""The ways in which a real table can be unlike its dummy, other than by ordinary values."""

import numpy as np

TIDY = {
    "town": ["Kiel Ost", "Bonn", "ULM", "Essen 2"],
    "code": ["none", "7", "12", "30"],
    "start": ["2024-03-05", "2024-02-01", "2024-06-12", "2023-04-21"],
    "days": [3, 5, 8, 11],
    "cents": [100, 2500, 99, 40000],
}
ACCENTS = ["Köln", "KÖLN", "Küps", "Évry", "Gießen"]
ALPHABETS = [
    "Київ",
    "東京",
    "İzmir",
    "\u212aiel",
    "Bonn\u00a0",
    "a\u2003b",
    "\u0663",
    "²",
    "Ko\u0308ln",
    "𝔸",
    "Bonn\x1f",
]
SPELLINGS = [
    "007",
    "+7",
    "-7",
    " 7",
    "7 ",
    "7.0",
    "7.",
    ".5",
    "1e2",
    "1,000",
    "1_0",
    "\u0663",
    "\uff17",
    "0x1F",
    "7\u00a0",
]
NARROW_EDGES = [0, -1, 127, 127, 128, -128, -129, 255, 256, 2**15 - 1, -(2**15), 2**31 - 1]
WIDE_EDGES = [2**31, 2**32, 3 * 10**9, 2**53 + 1, 2**62, 2**63 - 1, -(2**63) + 1]
YEAR_ENDS = ["2024-01-01", "2021-01-03", "2024-12-30", "2026-12-31", "2024-02-29"]


def with_tidy_columns(frame):
    """Adds the columns that the variations change."""
    columns = {name: np.resize(values, len(frame)) for name, values in TIDY.items()}
    return frame.assign(id=100 + 3 * np.arange(len(frame)), **columns)


def putting(column, pool):
    def vary(frame, source):
        # Few distinct values, since one that the method refuses would hide the others.
        values = source.sample(pool, source.choice((1, 2)))
        first, *others = frame[column].tolist()
        cells = [source.choice(values) if source.random() < 0.3 else cell for cell in others]
        return frame.assign(**{column: [first, *cells]})

    return vary


def add_columns(frame, source):
    pools = {"pay_extra": [None, 3, 7, 500], "note": [None, "new", "left"]}
    names = source.choice((["pay_extra"], ["pay_extra", "note"]))
    return frame.assign(**{name: source.choices(pools[name], k=len(frame)) for name in names})


def reorder_columns(frame, source):
    """Numbers change places with numbers, so that a script which counts columns still runs."""
    numbers = ["grade", "age", "pay", "hours", "hired", "id"]
    moved = dict(zip(numbers, source.sample(numbers, len(numbers)), strict=True))
    moved |= {"team": "sex", "sex": "team"}
    return frame[[moved.get(name, name) for name in frame]]


def repeat_labels(frame, source):
    return frame.assign(id=source.choices(range(100, 101 + len(frame) // 2), k=len(frame)))


def swap_number_types(frame, _):
    """The file has `2` for `2.0`, and the reverse."""
    return frame.assign(
        bonus=(frame["bonus"].astype(float) // 1).astype("Int64"), pay=frame["pay"].astype(float)
    )


VARIATIONS = {
    "further columns": add_columns,
    "reordered columns": reorder_columns,
    "repeated labels": repeat_labels,
    "other number types": swap_number_types,
    "accents": putting("town", ACCENTS),
    "other alphabets": putting("town", ALPHABETS),
    "other spellings of numbers": putting("code", SPELLINGS),
    "edges of narrow integers": putting("days", NARROW_EDGES),
    "edges of wide integers": putting("cents", WIDE_EDGES),
    "ends of years": putting("start", YEAR_ENDS),
}


def vary_tables(frames, source):
    """Gives each variation to half of the frames."""
    varied = [*frames]
    for vary in VARIATIONS.values():
        for number in source.sample(range(len(varied)), len(varied) // 2):
            varied[number] = vary(varied[number], source)
    return varied
