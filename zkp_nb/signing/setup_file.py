"""A trusted setup from Python: what `zkp ceremony` does on the command line."""

from __future__ import annotations

from dataclasses import dataclass, field
from os import PathLike
from pathlib import Path

from zkp_nb.errors import SetupError
from zkp_nb.progress import progress_bar, stage
from zkp_nb.proving import ceremony
from zkp_nb.proving.public_setup import install_public
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.verification.trust import Contribution


@dataclass(frozen=True)
class Setup:
    """The verified file of a trusted setup. It holds no secret, and can be passed to `agree` as `setup`.

    Attributes:
        rows: of the largest table that it holds.
        public_ceremony: the one that it continues, or "".

    Examples:
        >>> setup = zkp.Setup.begin("joint.powers", by="Union").contribute(by="Employer")
        >>> [contribution.name for contribution in setup.contributions]
        ['Union', 'Employer']
    """

    path: Path
    rows: int
    contributions: tuple[Contribution, ...] = field(repr=False)
    public_ceremony: str = field(repr=False)

    def __fspath__(self) -> str:
        return str(self.path)

    @classmethod
    def read(cls, path: str | PathLike[str]) -> Setup:
        """Verifies and returns the setup in a ceremony's file or in an agreement."""
        return cls(Path(path), *ceremony.contributions(path), ceremony.public_start(path))

    @classmethod
    def begin(cls, path: str | PathLike[str], *, by: str, rows: int = MAX_SMALL_ROWS) -> Setup:
        """Returns a setup in a new file, with your contribution under the public name `by`."""
        with progress_bar() as progress:
            ceremony.begin(path, by, rows, progress=stage(progress, "contribute"))
        return cls.read(path)

    @classmethod
    def public(
        cls,
        path: str | PathLike[str],
        *,
        rows: int = MAX_SMALL_ROWS,
        source: str | PathLike[str] | None = None,
    ) -> Setup:
        """Returns the public setup in a new file. It is downloaded, unless `source` is a local `.ptau` file."""
        if Path(path).exists():
            raise SetupError(f"{path} exists already.", todo="Open it with Setup.read, or name another file.")
        with progress_bar() as progress:
            install_public(rows, source, path, progress)
        return cls.read(path)

    def contribute(self, *, by: str) -> Setup:
        """Adds your contribution to the file, and returns the new setup."""
        with progress_bar() as progress:
            ceremony.contribute(self.path, by, stage(progress, "contribute"))
        return self.read(self.path)

    def use(self) -> None:
        """Chooses it for the projects that you open from now on. An agreement needs no such choice."""
        with progress_bar() as progress:
            ceremony.use(self.path, stage(progress, "set-up"))
