"""Decides whether fenced logs may sign again."""

from __future__ import annotations

import json
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from zkp_nb.errors import LedgerInconsistent
from zkp_nb.formats.bundles import HISTORY, MAX_READ_BYTES, bundle_kind, open_bundle
from zkp_nb.formats.note import Checkpoint, split_note
from zkp_nb.formats.receipt import SUFFIX
from zkp_nb.server.backups import logs, single
from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.logs import log
from zkp_nb.server.settings import Settings

if TYPE_CHECKING:
    from zkp_nb.server.cluster.coordination import Coordination
    from zkp_nb.server.cluster.postgres import Pool


def read_checkpoint(path: Path) -> bytes:
    """The signed checkpoint in a file, which is one, a receipt, a history or a result."""
    if not bundle_kind(path):
        return _checkpoint_in(path.read_bytes(), path)
    with open_bundle(path, "result") as bundle:
        # The history was signed after all receipts, and those may be from the analyst's own log.
        receipts = [name for name in bundle.names if name.endswith(SUFFIX)]
        members = [HISTORY] if HISTORY in bundle.names else receipts
        notes = [_checkpoint_in(bundle.read(name, MAX_READ_BYTES), path) for name in members]
    if not notes:
        raise BackupError(f"{path} holds no receipts.", todo="Ask its sender for it again.")
    return max(notes, key=lambda note: Checkpoint.parse(split_note(note)[0]).size)


def _checkpoint_in(content: bytes, path: Path) -> bytes:
    with suppress(ValueError, TypeError, KeyError, AttributeError, RecursionError):
        content = json.loads(content)["checkpoint"].encode()
    if "\n\n— ".encode() not in content:
        raise BackupError(f"{path} is neither a signed checkpoint nor a receipt or a result.")
    return content


def resume(settings: Settings, notes: Sequence[bytes], unchecked: bool) -> bool:
    """Let restored logs sign again, if they contain `notes` and whatever else is known to have been signed.

    A note that a log has signed and lacks is kept with the fence, so that an older one cannot lift it afterwards.

    Args:
        settings: of a node.
        notes: the newest checkpoints that anybody holds.
        unchecked: also where there is no checkpoint to compare a log with.

    Returns:
        False where nothing was held back.

    Raises:
        LedgerInconsistent: entries are missing.
        BackupError: a log has no checkpoint to compare it with.
    """
    if settings.database.engine == "sqlite":
        data = settings.server.data_folder.absolute()
        if not single.is_fenced(data):
            return False
        with logs.folder_logs(data) as found:
            home = found[0].key.name
            if newly_lacking := logs.signed_but_missing(found, notes):
                single.remember_lacking(data, home, newly_lacking)
            _check(found, notes, single.lacking_checkpoints(data, home), unchecked)
        single.lift_fence(data, home)
        return True
    from zkp_nb.server.cluster.coordination import Coordination
    from zkp_nb.server.cluster.postgres import open_pool

    with open_pool(settings) as pool:
        return resume_cluster(pool, Coordination(settings.cluster), notes, unchecked)


def resume_if_marked(pool: Pool, coordination: Coordination) -> None:
    """At the start of a node: the high-water marks in etcd, if they survived, say all that was ever published."""
    try:
        if resume_cluster(pool, coordination, [], unchecked=False):
            log("info", "the restored logs contain all that was signed")
    except (BackupError, LedgerInconsistent) as error:
        log("error", "the database is fenced and signs nothing", why=str(error))


def resume_cluster(pool: Pool, coordination: Coordination, notes: Sequence[bytes], unchecked: bool) -> bool:
    """`resume` for a database, with the high-water marks that etcd holds."""
    import psycopg

    from zkp_nb.server.backups.database import database_logs, fence, lift_fence, remember_lacking

    try:
        with pool.connection() as session:
            if (lacking := fence(session)) is None:
                return False
            with database_logs(session) as found:
                newly_lacking = logs.signed_but_missing(found, notes)
            if newly_lacking:
                remember_lacking(session, newly_lacking)
            marks = [each.value for each in coordination.below("checkpoint")]
            with database_logs(session) as found:
                _check(found, [*notes, *marks], lacking, unchecked)
            with database_logs(session, only_published=True) as found:
                create_marks(coordination, found)  # or the nodes would raise the fence again
            lift_fence(session)
    except psycopg.Error as error:
        raise BackupError("PostgreSQL does not answer.", why=f"{type(error).__name__}.") from None
    return True


def create_marks(coordination: Coordination, published: Sequence[logs.StoredLog]) -> None:
    """Give a high-water mark to each log that has none. The caller knows that the logs are complete."""
    from zkp_nb.server.cluster.mark import MARK_KEY

    # The home namespace's comes last, because it lets a promotion skip its check.
    for stored in sorted(published, key=lambda stored: stored.namespace, reverse=True):
        key = f"{MARK_KEY}/{stored.namespace}" if stored.namespace else MARK_KEY
        if (note := stored.reader.checkpoint()) is not None:
            coordination.swap(key, note, None)


def _check(
    found: Sequence[logs.StoredLog], newest: Sequence[bytes], known: Sequence[bytes], unchecked: bool
) -> None:
    logs.require(
        found,
        [*newest, *known],
        "Entries that were signed are missing, so signing again would fork the log.",
        "Restore the whole history from a location that has them,"
        " or start a new log as the manual describes under Missing entries.",
    )
    alone = {each.key.name for each in found} - set(map(logs.origin, newest))
    if alone and not unchecked:
        raise BackupError(
            f"Nothing shows that {', '.join(sorted(alone))} has all its entries.",
            why="The high-water mark was lost.",
            todo="Run `zkp backups resume` with the newest checkpoint, receipt or result that any reader holds.",
        )
