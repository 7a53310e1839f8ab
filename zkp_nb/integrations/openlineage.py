"""OpenLineage run events for the steps and facts of receipts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from zkp_nb.integrations.evidence import Evidence
from zkp_nb.integrations.extras import IntegrationError, needs
from zkp_nb.verification.reservations import Allow

if TYPE_CHECKING:
    from openlineage.client.client import OpenLineageClient
    from openlineage.client.event_v2 import RunEvent


def openlineage_events(
    *sources: object,
    namespace: str = "zkp-nb",
    datasets: Mapping[str, tuple[str, str]] | None = None,
    allow: Allow = (),
) -> list[RunEvent]:
    """Verifies receipts, and returns a START and a COMPLETE event for each derivation and for each table's facts.

    Run ids follow from the statements, so sending the same receipts again adds no runs.

    Args:
        sources: as in `save_receipts`.
        allow: as in `zkp_nb.verify`. With an open reservation, nothing is exported.
        namespace: of the jobs and datasets.
        datasets: the OpenLineage namespace and name of tables that your catalogue knows already, such as
            `{"loans": ("s3://lake", "loans.parquet")}`.

    Raises:
        ReceiptError: a receipt does not verify.
    """
    with needs("openlineage"):
        from zkp_nb.integrations.run_events import RunEvents

    return [*RunEvents(Evidence.of(sources, allow=allow), namespace, datasets or {})]


def emit_openlineage(
    *sources: object,
    client: OpenLineageClient | None = None,
    namespace: str = "zkp-nb",
    datasets: Mapping[str, tuple[str, str]] | None = None,
    allow: Allow = (),
) -> list[RunEvent]:
    """Sends the events of `openlineage_events`, and returns them.

    Args:
        client: by default one that is configured as usual, by `openlineage.yml` or `OPENLINEAGE_URL`.

    Raises:
        ReceiptError: a receipt does not verify. Nothing is sent then.
        IntegrationError: no transport is configured, or it failed. It is safe to send again.
    """
    events = openlineage_events(*sources, namespace=namespace, datasets=datasets, allow=allow)
    from openlineage.client.client import OpenLineageClient

    try:
        sender = client or OpenLineageClient()
        if client is None and sender.transport.kind == "console" and not sender.config.transport:
            raise IntegrationError(
                "OpenLineage has no transport, so the events would go nowhere.",
                todo="Set OPENLINEAGE_URL, write an openlineage.yml, or pass client=.",
            )
        for event in events:
            sender.emit(event)
        if client is None:
            sender.close()
    except IntegrationError:
        raise
    except Exception as error:
        raise IntegrationError(
            "The OpenLineage events could not be sent.",
            why=f"The transport raised {type(error).__name__}.",
            todo="Check its configuration, and send them again.",
        ) from error
    return events
