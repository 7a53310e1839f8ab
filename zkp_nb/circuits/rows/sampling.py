"""Samples drawn from a public seed: if nobody chose the seed, nobody chose the rows."""

from __future__ import annotations

from collections.abc import Mapping
from hashlib import shake_256
from struct import unpack
from typing import Annotated, ClassVar, Final

from pydantic import Field

from zkp_nb.circuits.arguments import checked
from zkp_nb.circuits.expressions.values import mask_at
from zkp_nb.circuits.facts.distribution import MAX_LISTED
from zkp_nb.circuits.naming import safe_repr
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.rows.subsets import RowsStatement
from zkp_nb.circuits.statement import register
from zkp_nb.circuits.traits import RowOrder
from zkp_nb.circuits.wording import count_of, name_of
from zkp_nb.errors import StatementError
from zkp_nb.util.arrays import np

_LABEL: Final = b"zkp-nb/sample/1\x00"
MAX_SEED: Final = 200


@checked
def sample_rows(rows: int, size: int, seed: str) -> list[int]:
    """Returns the ascending row positions that a seed selects. Every subset of that size is equally likely.

    Positions are 8-byte big-endian integers from the stream SHAKE-256(label, seed, a zero byte, `rows` in decimal),
    modulo `rows`. Integers beyond the largest multiple of `rows` and repeated positions are skipped.

    Args:
        rows: the number of rows in the table.
        size: the sample size, from 1 to `rows`.
        seed: a string that the prover could not choose freely, such as an agreed round of a public randomness beacon
            that is later than the commitment.

    Raises:
        StatementError: the table has too few rows, or the seed is empty or longer than 200 bytes.

    Examples:
        >>> zkp.sample_rows(100, 3, "beacon round 4711")
        [15, 77, 95]
    """
    encoded = seed.encode("utf-8", "surrogatepass")
    if not 1 <= len(encoded) <= MAX_SEED or b"\x00" in encoded:
        raise StatementError(f"The seed must be a string of 1 to {MAX_SEED} bytes, without NUL characters.")
    if not 1 <= size <= rows:
        raise StatementError(f"A sample of {size:,} rows cannot be taken from {count_of(rows, 'row')}.")
    limit, chosen, taken = 2**64 // rows * rows, set[int](), 0
    stream = shake_256(_LABEL + encoded + b"\x00" + str(rows).encode())
    length = 16 * size
    while len(chosen) < size:
        length *= 2
        numbers = unpack(f">{length}Q", stream.digest(8 * length))[taken:]
        taken = length
        for number in numbers:
            if number < limit and len(chosen) < size:
                chosen.add(number % rows)
    return sorted(chosen)


@register
class Sample(RowsStatement):
    """The output is the rows of the input that a seed chooses, in any order.

    Attributes:
        seed: public.
        size: rows of the output, at most 1,000: the verifier draws them too.
    """

    kind: ClassVar[str] = "sample"
    strength: ClassVar[int] = 22
    shape: ClassVar[tuple[int, int, int] | None] = (1, 1, 1)
    row_order = RowOrder.SAMPLED
    commutes_with_rounding = True

    seed: Annotated[str, Field(min_length=1, max_length=MAX_SEED)]
    size: Annotated[int, Field(ge=1, le=MAX_LISTED)]

    def sentence(self, names: Mapping[str, str]) -> str:
        output, source = name_of(names, self.outputs[0]), name_of(names, self.inputs[0])
        # Escape all but ASCII, or the prover could choose among seeds that look alike, and so choose the sample.
        seed = safe_repr(self.seed).encode("ascii", "backslashreplace").decode()
        return (
            f"{output} is exactly the {count_of(self.size, 'row')} of {source}{self.kept_text()} that the seed "
            f"{seed} draws (at random only if nobody chose the seed, and {source} was fixed before the seed was "
            "known: pin its id)."
        )

    def compile(self, builder: Builder) -> None:
        columns, (output,) = self.rows(builder)
        source, drawn = columns[0].source, output[0].source
        if drawn.extent.rows != self.size:
            raise StatementError("The sample has another number of rows.")
        numbers = sample_rows(source.extent.rows, self.size, self.seed)
        keep = builder.bit(source, "drawn", lambda: mask_at(source.extent.rows, np.array(numbers)))
        places = builder.family()
        places.left(source, builder.index(source), keep)
        places.add_public([((1,), (number,)) for number in numbers])
        family = builder.family()
        left, right = builder.copies([columns, output], family.alpha)
        family.left(source, left, keep)
        family.right(drawn, right)
