"""Rewords a message for the dialog, which has fields and buttons where the terminal has options."""

from __future__ import annotations

import re
from typing import Final

_CONTROLS: Final = {
    r"with --url": "under “Its permanent address”",
    r"with --site(?: FOLDER)?": "under “Site folder”",
    r"Publish it as a separate publication, without --edition": "Choose “A separate publication”",
    r"([Pp])ublish without --edition(?!-)": r"\1ublish it as “A separate publication”",
    r"with --no-site": "with an empty “Site folder”",
    r"Add --earlier-figures delete, .*\)": "Choose whether the earlier figures are deleted or kept",
    r"use --withdraw REASON": "choose “Withdraw…”",
    r"To withdraw it, run: .*": "To withdraw it, open this dialog again.",
    r", run: zkp publish .* --ask-signer": ", open this dialog again, and choose “Ask a signer”.",
    r"Add --to KEY with the signer's key \(to= in Python\)": "Enter the signer's encryption key",
    r",? with --table": "",
    r"with (--edition-of|--project)( LINK)?": r"in a terminal, with `zkp publish \1`",
}
"""How a message names an option, and the words for its control. The last options have none."""


def for_dialog(message: str) -> str:
    """Returns a message in which the dialog's controls stand for the options of `zkp publish`."""
    for option, control in _CONTROLS.items():
        message = re.sub(option, control, message)
    return message
