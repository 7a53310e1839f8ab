"""Archives WAL to each repository by itself.

With several repositories, pgBackRest's own `archive-push` fails if one does, and PostgreSQL then keeps all WAL. So
each repository has its own configuration file, and a script acknowledges a WAL file once any of them holds it. One
that failed is marked as behind and is skipped, until `copy_missing` has given it what the other took meanwhile.

A fenced database archives nothing. The script cannot ask it, so a file in its data folder mirrors the fence.
"""

from __future__ import annotations

import shlex
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from zkp_nb.server.backups.config import BackupError, Bucket
from zkp_nb.server.backups.database import Session, fence
from zkp_nb.server.backups.pgbackrest import STANZA, Repository
from zkp_nb.util.files import write_private

# Marks are read and written after another repository has the file. So whoever removes a mark, and then
# compares the repositories, sees every file that was skipped because of it.
_SCRIPT: Final = """\
# Written by `zkp backups`. Usage: sh THIS pgbackrest WAL_FILE
program=$1 file=$2 base={base} stored= skipped= owed=
data=${{file%pg_wal/*}}
[ ! -e "${{data}}{discard}" ] || exit 0
if [ -e "${{data}}{hold}" ]; then echo "A restored database keeps its WAL until it is resumed." >&2; exit 1; fi
push() {{
    if timeout -k 5 "${{1#*:}}" "$program" --config="$base.${{1%:*}}" --stanza={stanza} archive-push "$file"
    then stored=yes
    else owed="$owed $1"; echo "The repository ${{1%:*}} did not take $file." >&2
    fi
}}
for repository in {repositories}; do  # each is NAME:SECONDS
    if [ -e "$base.${{repository%:*}}.behind" ]; then skipped="$skipped $repository"; else push "$repository"; fi
done
for repository in $skipped; do
    if [ -n "$stored" ] && [ -e "$base.${{repository%:*}}.behind" ]
    then owed="$owed $repository"
    else push "$repository"
    fi
done
for repository in $owed; do
    mark=$base.${{repository%:*}}.behind
    touch "$mark" || exit 1
    [ -z "$stored" ] || basename "$file" >>"$mark"
done
[ -n "$stored" ]
"""
_LOCAL_TIMEOUT_SECONDS: Final = 60

# Once resumed, a copy needs all its WAL in the archive. One that can never be resumed would only fill its disk.
_HOLD_WAL: Final = "zkp_hold_wal"
_DISCARD_WAL: Final = "zkp_discard_wal"


class SourceFailed(BackupError):
    """The repository from which WAL is copied cannot deliver it."""


def write_script(config: Path, repositories: Sequence[Repository]) -> None:
    """Write what `archive_parameters(config)` runs. A repository's configuration is `CONFIG.NAME`."""
    limits = []
    for repository in repositories:
        location = repository.location
        seconds = location.timeout if isinstance(location, Bucket) else _LOCAL_TIMEOUT_SECONDS
        limits.append(f"{repository.config.suffix[1:]}:{seconds}")
    script = _SCRIPT.format(
        stanza=STANZA,
        base=shlex.quote(str(config)),
        repositories=" ".join(limits),
        hold=_HOLD_WAL,
        discard=_DISCARD_WAL,
    )
    write_private(Path(f"{config}.archive"), script)


def follow_fence(session: Session, data: Path) -> bool:
    """Stop or continue the archiving of a primary or standby, as its fence says. Returns whether it is fenced."""
    lacking = fence(session)
    for name, applies in ((_HOLD_WAL, lacking is not None), (_DISCARD_WAL, bool(lacking))):
        if applies:
            (data / name).touch(mode=0o600)
        elif (data / name).exists():
            (data / name).unlink(missing_ok=True)
    return lacking is not None


def is_suspended(data: Path) -> bool:
    """Whether the database was fenced at the last `follow_fence`."""
    return (data / _HOLD_WAL).exists()


def behind_mark(repository: Repository) -> Path:
    """The file that exists while the script skips a repository. It lists the WAL files that were left out."""
    return Path(f"{repository.config}.behind")


def copy_missing(source: Repository, target: Repository, starts: Sequence[str]) -> int:
    """Copy, in order, the WAL files that `target` lacks. Returns how many.

    Args:
        source: the other repository.
        target: the one that may be behind.
        starts: the first WAL segment of each of its backups. Nothing earlier is of use to it.

    Raises:
        SourceFailed: `source` cannot be read.
        BackupError: `target` cannot be read or written.
    """

    def is_needed(name: str) -> bool:
        # A machine's folder covers only the timelines on which it was the primary; a bucket covers all.
        relevant = [s for s in starts if isinstance(target.location, Bucket) or s[:8] == name[:8]]
        return bool(relevant) and (name.endswith(".history") or name >= min(relevant))

    with _reading(source):
        offered = set(filter(is_needed, source.wal_files()))
    missing = sorted(offered - target.wal_files())
    for name in missing:
        with tempfile.TemporaryDirectory(prefix="zkp-") as folder:
            with _reading(source):
                source.get_wal(Path(folder, name))
            target.push_wal(Path(folder, name))
    return len(missing)


@contextmanager
def _reading(source: Repository) -> Iterator[None]:
    try:
        yield
    except BackupError as error:
        raise SourceFailed(f"WAL cannot be copied from {source.location}.", why=str(error)) from None
