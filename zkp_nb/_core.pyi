"""The native proof engine: programs and cells in, bytes out.

Programs are the JSON of docs/specification/programs.md; points and proofs are encoded as
docs/specification/encodings.md says. Nothing here knows of tables, statements or ledgers, and no
``repr`` shows a cell or a seed. The GIL is released during all work.
"""

from collections.abc import Callable, Sequence
from os import PathLike
from pathlib import Path
from typing import Any, TypeAlias, final

import numpy as np
import numpy.typing as npt

Progress: TypeAlias = Callable[[int, int], None]
"""``progress(done, total)``: rising, at most ten times a second, and once at the end. An exception
raised in it stops the work within about a second; :class:`Interrupted` is raised from it."""

class Rejected(Exception):
    """A proof does not verify; the text names the check that refused it."""

class Interrupted(Exception):
    """The progress callback or Ctrl-C stopped the work; ``__cause__`` is what it raised."""

class CoreError(Exception):
    """A bad argument, a damaged setup file, or cells that do not satisfy the program."""

@final
class Srs:
    """The prover's part of a setup. Shared by all threads; bases of further depths are loaded or
    made when they are first needed."""

    @property
    def srs_id(self) -> bytes:
        """SHA-256 of the verification key, 32 bytes."""

    @property
    def verification_key(self) -> bytes:
        """What a verifier needs: 3,606 bytes for a development setup, more where it names who made it."""

    @property
    def grids(self) -> tuple[int, list[int]]:
        """Lanes, and the depths that there are, ascending."""

    @staticmethod
    def dev(folder: str | PathLike[str]) -> Srs:
        """The development setup in ``folder/dev-srs``, made there on first use.

        Whoever reads the folder can forge proofs under this setup.

        Raises :class:`CoreError` for a folder that cannot be written or a damaged trapdoor.
        """

    @staticmethod
    def installed(folder: str | PathLike[str]) -> Srs:
        """The setup that :meth:`Ceremony.install` put into this very folder.

        Raises :class:`CoreError` where there is none.
        """

    def prepare(self, depth: int, lanes: int, progress: Progress | None = None) -> None:
        """Loads the points for so many lanes of a grid, or makes those that are missing.

        They are kept in files of 64 bytes a cell. What is not prepared is made when it is first needed.

        Raises :class:`CoreError` for another depth, a folder that cannot be written; :class:`Interrupted`.
        """

    def grid_files(
        self, depth: int, lanes: int, progress: Progress | None = None
    ) -> list[tuple[Path, int, int]]:
        """The files of a grid's first lanes, each with its range of lanes. Missing ones are made."""

    def first_points(self) -> bytes:
        """The points that a server sends first (docs/specification/ceremonies.md, "A server's setup")."""

    def lane_points(self, depth: int, start: int, end: int) -> bytes:
        """The encoded points of some lanes, which must lie in one file of a grid."""

    @staticmethod
    def install_first_points(
        verification_key: bytes, points: bytes, folder: str | PathLike[str], progress: Progress | None = None
    ) -> Srs:
        """Installs :meth:`first_points` in a subfolder named after the setup's id, or raises :class:`Rejected`."""

    def lacking(self, depth: int, lanes: int) -> list[tuple[Path, int, int]]:
        """The files that a grid's first lanes lack, each with its range of lanes.

        The caller may store their :meth:`lane_points` there. The call that first needs them checks them.
        """

    def is_intact(self, lanes: int | None = None) -> bool:
        """Whether the points of an installed setup are undamaged, and the missing ones can be computed.

        With ``lanes``, only the points of a :class:`Bases` with that many lanes are required.
        """

    @property
    def held_lanes(self) -> int:
        """How many lanes of its deepest grid it has, or can compute."""

    def restricted(self, lanes: Sequence[int]) -> Srs:
        """The same setup with grids of these lanes alone, for :func:`commit` and :class:`Shard` on the rows in them.

        It reads existing files, and keeps only the points of its lanes. Raises :class:`CoreError` unless they ascend.
        """

@final
class Ceremony:
    """The powers of a secret to which several people contribute (docs/specification/ceremonies.md)."""

    @staticmethod
    def begin(lanes: int, depths: Sequence[int]) -> Ceremony:
        """The powers of one, for a setup with these grids. Raises :class:`CoreError` for grids that none has."""

    @staticmethod
    def read(path: str | PathLike[str]) -> Ceremony:
        """What :meth:`write` wrote. Raises :class:`CoreError` for a file that is damaged or something else."""

    @staticmethod
    def read_ptau(path: str | PathLike[str], lanes: int, depths: Sequence[int]) -> Ceremony:
        """Powers that snarkjs wrote. Raises :class:`CoreError` for a file of another curve or with too few of them."""

    @property
    def grids(self) -> tuple[int, list[int]]:
        """Lanes, and the depths that there are, ascending."""

    @property
    def contributions(self) -> list[tuple[str, bytes]]:
        """The name and the id, 32 bytes, of each."""

    def check(self) -> None:
        """Raises :class:`Rejected` unless these are the powers of one secret to which all contributed."""

    def contribute(self, name: str, progress: Progress | None = None) -> bytes:
        """Multiplies the secret by a random number that is forgotten; returns the contribution's id.

        Raises :class:`CoreError` for a name that cannot be kept; :class:`Interrupted`: then nothing more can be done
        with this object.
        """

    def write(self, path: str | PathLike[str]) -> None:
        """Writes a file, whole or not at all. Raises :class:`CoreError`."""

    def install(self, folder: str | PathLike[str], progress: Progress | None = None) -> Srs:
        """Checks the powers and makes a setup of them, in a folder named after its id in this one.

        Raises :class:`Rejected` as :meth:`check`; :class:`CoreError` where nobody has contributed, or the folder
        cannot be written; :class:`Interrupted`.
        """

@final
class Bases:
    """The points of a setup, as an agreement carries them (docs/specification/ceremonies.md).

    Every method may raise :class:`CoreError` and :class:`Interrupted`.
    """

    @staticmethod
    def generate(
        lanes: int, depths: Sequence[int], held_lanes: int, name: str, progress: Progress | None = None
    ) -> Bases:
        """The bases of a fresh secret, which is wiped. ``name`` is that of the only contribution."""

    @staticmethod
    def of(srs: Srs, held_lanes: int, progress: Progress | None = None) -> Bases:
        """The bases of an installed setup, with that many lanes of its deepest grid."""

    @staticmethod
    def read(path: str | PathLike[str], progress: Progress | None = None) -> Bases:
        """What :meth:`write` wrote, not yet checked."""

    @staticmethod
    def install_file(
        path: str | PathLike[str], folder: str | PathLike[str], progress: Progress | None = None
    ) -> Srs:
        """Reads and installs a file. The later lanes of its deepest grid are decoded and checked on first use.

        The call that first needs them raises :class:`Rejected` if they are wrong.
        """

    @property
    def grids(self) -> tuple[int, list[int]]:
        """The lanes of the deepest grid, and the depths, ascending."""

    @property
    def verification_key(self) -> bytes:
        """The encoded key."""

    def check(self) -> None:
        """Raises :class:`Rejected` unless every point belongs to the key's secret."""

    def write(self, path: str | PathLike[str]) -> None:
        """Writes a file, whole or not at all."""

    def install(self, folder: str | PathLike[str], progress: Progress | None = None) -> Srs:
        """Does :meth:`check`, and then installs the setup in a subfolder named after its id."""

def ceremony_members(verification_key: bytes) -> tuple[str, list[tuple[str, bytes]]] | None:
    """What the first contribution to a setup built on, "nothing", "perpetual" or "elsewhere", and the name and id of
    each contribution; None for a development setup. Raises :class:`Rejected` where that does not hold.
    """

@final
class Column:
    """Cells of one column, copied and held natively."""

    def __init__(self, cells: npt.NDArray[Any], codes: npt.NDArray[np.uint16] | None = None) -> None:
        """``cells``: int64, uint64, uint16 or bool of shape (n,), or uint8 of shape (n, 32): field
        elements, little-endian, below the field's order. Raises :class:`CoreError` for others.
        With ``codes``, the column is ``cells[codes]``."""

    @property
    def rows(self) -> int:
        """Number of cells."""

def commit(
    srs: Srs,
    depth: int,
    columns: Sequence[Column],
    labels: Sequence[bytes],
    seed: bytes,
    progress: Progress | None = None,
    threads: int = 0,
) -> list[bytes]:
    """Commits to the columns of a table of depth ``depth``: 32 bytes each.

    ``labels`` are those of docs/specification/encodings.md, "Blinding", all different; ``seed`` is
    32 bytes, fresh for every version of a table. ``threads`` is 0 for one per core.
    Raises :class:`CoreError`, :class:`Interrupted`.
    """

def prove(
    srs: Srs,
    program: bytes,
    context: bytes,
    statement: bytes,
    part: int,
    columns: Sequence[Column],
    labels: Sequence[bytes],
    seeds: Sequence[bytes],
    aux: Sequence[Column],
    alone: bool = False,
    progress: Progress | None = None,
) -> bytes:
    """Proves that the columns satisfy a program: ``32 (K + K' + 12)`` bytes.

    ``columns``, ``labels`` and ``seeds`` (32 bytes each) belong to ``program["commitments"]``, one
    each and in its order; ``aux`` to ``program["aux"]``. ``context`` (the ledger id), ``statement``
    (canonical JSON) and ``part`` are what the proof is bound to. ``alone``: on a thread of its own, for several short
    proofs at the same time.

    Raises :class:`CoreError` where the cells do not satisfy the program ("the statement is false
    for these cells: ..."), where they do not fit it or it is malformed; :class:`Interrupted`.
    """

def cache_depth_sums(srs: Srs, depth: int, columns: Sequence[Column]) -> None:
    """Computes the depth sums of a table's columns, which keep them for later proofs. Raises as :func:`commit`."""

def verify(
    verification_key: bytes,
    context: bytes,
    statement: bytes,
    claims: Sequence[tuple[int, bytes, Sequence[bytes], bytes]],
) -> None:
    """Verifies proofs of one statement, all of them in one product of pairings.

    ``claims``: part, program, commitments and proof of each; the commitments (32 bytes each) belong
    to ``program["commitments"]``. What is wrong is said of the first wrong proof.

    Keys are checked once and remembered. Raises :class:`Rejected` where a proof does not verify or there is none,
    :class:`CoreError` where a program or the key is malformed or commitments are missing.
    """

Table: TypeAlias = tuple[int, Sequence[Column], Sequence[bytes], bytes, Sequence[bytes], bytes]
"""Depth, columns, a label for each, the seed of their blinding (32 bytes), a commitment for each (32 bytes), and what
an opening is bound to beside them."""

def open_table(srs: Srs, table: Table, progress: Progress | None = None) -> bytes:
    """Opens the commitments of a table to whoever has its cells and its seed: 96 bytes.

    Raises :class:`CoreError` where the parts of the table do not fit each other; :class:`Interrupted`.
    """

def check_table(verification_key: bytes, table: Table, opening: bytes) -> None:
    """Checks that cells and seed of a table are those of its commitments.

    Raises :class:`Rejected` where they are not, :class:`CoreError` as :func:`open_table`.
    """

def kernels() -> str:
    """The path of the kernels in use, ``ifma``, ``avx512``, ``avx2`` or ``portable``; chosen by the environment
    variable ``ZKP_NB_KERNELS``, else the fastest that this processor has."""

# -- long vectors (see zkp_nb/formats/cells/vectors.py). Keys are uint64 of shape (n,); cells int64, uint64
# or bool of shape (n,), or uint8 of shape (n, 32). Contiguous, else TypeError or CoreError.

def sha256_prefers_batches() -> bool:
    """Whether the processor lacks SHA instructions, so that even a few long messages are hashed faster together."""

def sha256_batch(messages: Sequence[Sequence[npt.NDArray[np.uint8]]]) -> list[bytes]:
    """The SHA-256 digests of messages that each come in three pieces."""

def hash_values(
    tag: bytes,
    data: npt.NDArray[np.uint8],
    offsets: npt.NDArray[Any],
    null: npt.NDArray[np.bool_] | None = None,
) -> tuple[npt.NDArray[np.uint64], npt.NDArray[np.uint8]]:
    """Two parts of SHA-256 of each value. Raises :class:`CoreError` where offsets do not lie in order within the
    data."""

def hash_rows(
    key: int, rows: int, columns: Sequence[tuple[npt.NDArray[Any] | None, int]]
) -> npt.NDArray[np.uint64]:
    """A keyed hash of each row. Raises :class:`CoreError` where a column has another number of rows."""

def argsort(keys: npt.NDArray[np.uint64]) -> npt.NDArray[np.int64]:
    """Rows in ascending order of their keys; stable."""

def distances(keys: npt.NDArray[np.uint64], low: int, end: int) -> npt.NDArray[np.uint64]:
    """For each key how far it is to the next in ascending order, which begins at `low`, and for the last to `end`."""

def limbs(
    numbers: npt.NDArray[np.uint64], width: int, bits: int, room: int
) -> list[npt.NDArray[np.uint16]] | list[npt.NDArray[np.uint64]]:
    """Limbs of each number, lowest first, and `room` zeros behind them; words of 16 bits where these suffice."""

def repeated(keys: npt.NDArray[np.uint64]) -> int:
    """How many keys are equal to one before them."""

def tally(numbers: npt.NDArray[np.uint16] | npt.NDArray[np.uint64], size: int) -> npt.NDArray[np.int64]:
    """How often each number below `size` occurs.

    Raises:
        CoreError: one is not below it.
    """

def surplus(left: npt.NDArray[np.uint64], right: npt.NDArray[np.uint64]) -> tuple[int, int]:
    """How many keys of each side the other lacks."""

def chosen(parent: npt.NDArray[np.uint64], child: npt.NDArray[np.uint64]) -> npt.NDArray[np.bool_] | None:
    """Which keys of the parent make up the child."""

def occurrences(keys: npt.NDArray[np.uint64], looked_up: npt.NDArray[np.uint64]) -> npt.NDArray[np.int64]:
    """How often each key is looked up."""

def known(keys: npt.NDArray[np.uint64], looked_up: npt.NDArray[np.uint64]) -> npt.NDArray[np.bool_]:
    """Which of those looked up are among the keys."""

def groups(
    keys: npt.NDArray[np.uint64],
) -> tuple[npt.NDArray[np.int64], npt.NDArray[np.int64], npt.NDArray[np.int64]]:
    """First rows, the group of each row, sizes."""

def neighbours(keys: npt.NDArray[np.uint64]) -> tuple[npt.NDArray[np.int64], npt.NDArray[np.int64]]:
    """The row before each with the same key and the one after it; the row itself where there is none."""

def group_sums(of: npt.NDArray[np.int64], groups: int, cells: npt.NDArray[Any]) -> list[int]:
    """Exact sums of each group. Raises :class:`CoreError` for cells of 32 bytes."""

def dot(a: npt.NDArray[Any], b: npt.NDArray[Any]) -> tuple[int, int]:
    """The inner product as ``low + high 2^32``. Raises :class:`CoreError` for cells of 32 bytes."""

def scaled(cells: npt.NDArray[Any], factor: bytes) -> npt.NDArray[np.uint8]:
    """Field elements of shape (n, 32): each cell times the factor, little-endian."""

def inverses(cells: npt.NDArray[np.uint64], signed: bool, roots: Sequence[int]) -> npt.NDArray[np.uint8]:
    """Field inverses of shape (n, 32) of ``prod (x - root)``, 0 at a root."""

@final
class Shard:
    """The part of one proof that reads cells, for the lanes of a restricted setup. It draws its own blinding.

    Arguments are as in :func:`prove`, but columns have only the rows in those lanes, and `seeds` is empty unless lane 0
    is one of them.
    """

    def __new__(
        cls,
        srs: Srs,
        program: bytes,
        columns: Sequence[Column],
        labels: Sequence[bytes],
        seeds: Sequence[bytes],
        aux: Sequence[Column],
        threads: int,
    ) -> Shard: ...
    def answer(self, request: bytes) -> bytes:
        """The reply to a request of the :class:`Coordinator`. It is as secret as the cells.

        Raises as :func:`prove`, and :class:`CoreError` for a round that is repeated or out of order.
        """

    def cancel(self) -> None:
        """Makes a running or later :meth:`answer` raise :class:`Interrupted`."""

    @property
    def progress(self) -> tuple[int, int]:
        """Work done, and the total."""

@final
class Coordinator:
    """The part of one proof that keeps the transcript. Arguments are as in :func:`prove`."""

    def __new__(
        cls, srs: Srs, program: bytes, context: bytes, statement: bytes, part: int
    ) -> Coordinator: ...
    def advance(self, replies: Sequence[bytes]) -> tuple[bool, bytes]:
        """Takes every shard's reply, none at first. Returns False and the next request, or True and the proof.

        Raises as :func:`prove`.
        """

def lanes_in_use(program: bytes) -> int:
    """The number of first lanes that the shards of a program's proof must cover."""

def add_commitments(parts: Sequence[bytes]) -> bytes:
    """The commitment to a column, from its commitments under restricted setups that cover each of its lanes once."""
