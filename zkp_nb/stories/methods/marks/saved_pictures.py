"""Compares the charts that a cell shows with those of a run, which `rerun` compares with the method."""

from __future__ import annotations

from base64 import b64decode
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from zkp_nb.frontends.python.document import Output
from zkp_nb.stories.methods.running.pictures import Picture, altair_pictures, plotly_pictures, png_pictures

OTHER_PICTURE: Final = "The cell shows another chart than a run from the top draws."


def saved_pictures(outputs: Sequence[Output]) -> set[Picture]:
    """The charts among the outputs of a cell."""
    pictures: set[Picture] = set()
    for data in filter(None, (output.data for output in outputs)):
        pictures.update(altair_pictures(data.html), plotly_pictures(data.plotly.data))
        with suppress(ValueError):
            pictures.update(png_pictures(b64decode(data.png)) if data.png else ())
    return pictures


def picture_difference(saved: set[Picture], drawn: set[Picture], *, is_repeatable: bool) -> str | None:
    """A sentence if they differ, "" if they do not, and None if that cannot be told."""
    if saved <= drawn:
        return ""
    makers = {picture.maker for picture in saved - drawn} & {picture.maker for picture in drawn - saved}
    return OTHER_PICTURE if makers and is_repeatable else None
