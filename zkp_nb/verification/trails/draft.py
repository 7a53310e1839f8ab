"""Drafts a policy from a trail or a delivery, for `zkp policy init`. Of the sender's text, it has only a label."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Final

from zkp_nb.errors import ReceiptError
from zkp_nb.verification.auditing.draft import toml_string
from zkp_nb.verification.trails.verdict import TrailAudit

_HEAD: Final = """\
# A draft for `zkp check`. It demands what the sender's trail shows, so meeting it says little until you have read that.
#   ASK     Get this by another channel than the trail, from someone you trust. Then fill in the line below it.
#   REVIEW  The sender chose this. Keep it only if it is what you require.
# The manual's page "Audit policies" explains every key.

[trust]
# ASK: the key or the web domain of whoever signs the data. Or give it to `zkp check` with --signer.
# dataset_signers = ["<key or domain>"]

[trail]
# ASK: the period for which every source must be signed. Or give it each time with --period.
# period = "<period>"\
"""


def draft_trail_policy(trail: TrailAudit) -> str:
    """Returns a commented policy, as TOML, that this trail meets, and so does the same code on other data.

    Raises:
        ReceiptError: the trail is not valid.
    """
    if trail.status == "failed":
        raise ReceiptError("The trail is not valid.", why=trail.first_line, todo="Ask for a valid trail.")
    return "\n".join([_HEAD, *_demand_lines(trail)]) + "\n"


def _demand_lines(trail: TrailAudit) -> Iterator[str]:
    if steps_id := trail.steps.id:
        yield "# REVIEW: the id of its steps, which `zkp check --details` shows in full."
        yield f'steps = "{steps_id}"'
    else:
        yield "# Its steps have no id, since they leave their author a choice. So this policy allows any steps."
    answers = trail.answers.by_question if trail.answers else {}
    if fine := [question for question, answer in answers.items() if answer.outcome == "fine"]:
        yield "# REVIEW: the questions about the files that must get a tick."
        yield f"answers = {json.dumps(fine)}"
    if (label := trail.chain.last.label) is not None:
        yield "# REVIEW: the column that the sender calls the label."
        yield f"label = {toml_string(label)}"
