"""Calls that only format a table: its `style`, writers that return text, and `tabulate`."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.formats.methods.looks import MAX_SHADINGS, Shading
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.symbolic import ignore
from zkp_nb.stories.compiler.objects.values import is_constant
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.log import Tabulated
from zkp_nb.stories.compiler.shown.shadings import shadings_of
from zkp_nb.stories.compiler.shown.tables import DEFAULTS, WHOLE, tabulate

_COSMETIC: Final = re.compile(r"(background|text)_gradient|bar|highlight_\w+|set_\w+")
_MAY_HIDE: Final = re.compile(r"props|display|visibility|opacity|transparent|content|font-size.{0,5}\b0")
_LAYOUT_OPTIONS: Final = "headers tablefmt numalign stralign justify col_space border classes escape"


@dataclass(eq=False)
class Styled:
    """`frame.style`, whose methods change it in place.

    Attributes:
        calls: the name and the arguments of each.
    """

    frame: DataFrame
    calls: list[tuple[str, Sequence[object], Mapping[str, object]]] = field(default_factory=list)

    def tabulated(self) -> Tabulated:
        """The table that it shows. A call that may hide cells in an unknown way raises `Unsupported`."""
        formats: dict[object, object] = {}
        choices = {**DEFAULTS, **WHOLE, "formats": formats}
        keeps_looks = current().script.mode.keeps_looks
        styles = []
        for name, args, options in self.calls:
            if name == "format":
                formats |= self._formats(
                    {**dict(zip(("formatter", "subset"), args, strict=False)), **options}
                )
            elif name == "hide" and not args and options in ({}, {"axis": "index"}, {"axis": 0}):
                choices["index"] = False
            elif (keeps_looks and name in ("map", "applymap")) or _is_cosmetic(name, args, options):
                styles.append((name, args, options))
            else:
                raise Unsupported(f"`style.{name}` is not supported.", todo="Select from the frame itself.")
        table = tabulate(self.frame, choices)
        if not keeps_looks:
            return table
        shadings: list[Shading] = []
        dropped = []
        for name, args, options in styles:
            own = shadings_of(self.frame, name, args, options)
            if own is None or len(shadings) + len(own) > MAX_SHADINGS:
                dropped.append(f"`style.{name}`")
            else:
                shadings += own
        part = table.part.model_copy(update={"shadings": tuple(shadings)})
        return table._replace(part=part, dropped_parts=tuple(dropped))

    def _formats(self, options: Mapping[str, object]) -> dict[object, object]:
        ignore(options, "formatter subset precision na_rep thousands")
        subset = options.get("subset")
        chosen = (
            self.frame if subset is None else self.frame[subset if isinstance(subset, list) else [subset]]
        )
        formatter = options.get("formatter")
        comma = "," if options.get("thousands") == "," and current().script.mode.keeps_looks else ""
        formats: dict[object, object] = {}
        for label, col in zip(chosen.columns, chosen.cols, strict=True):
            own = formatter.get(label) if isinstance(formatter, Mapping) else formatter
            if own is not None:
                formats[label] = own
            elif col.kind == "float":
                formats[label] = f"{{:{comma}.{options.get('precision', 6)}f}}"
            elif col.kind == "int" and comma:
                formats[label] = "{:,}"
            else:
                formats[label] = "{}"
        return formats


def _is_cosmetic(name: str, args: Sequence[object], options: Mapping[str, object]) -> bool:
    return bool(_COSMETIC.fullmatch(name)) and not _may_hide(name, args, options)


def _may_hide(name: str, args: Sequence[object], options: Mapping[str, object]) -> bool:
    """Whether a call has CSS that could suppress cells, such as those of small groups."""
    if name == "set_caption":
        return False
    return not is_constant([args, options]) or bool(_MAY_HIDE.search(repr([args, options])))


def table_text(writer: str, table: object, options: Mapping[str, object]) -> Tabulated:
    """The table in the text that a call such as `to_string` returns."""
    ignore(options, f"index showindex float_format floatfmt {_LAYOUT_OPTIONS}")
    choices = {**WHOLE, "index": options.get("index", options.get("showindex", True)) not in (False, "never")}
    if writer in ("to_markdown", "tabulate"):
        choices |= {**DEFAULTS, **WHOLE, "style": "markdown"}
    if "floatfmt" in options:
        choices["float_format"] = f"{{:{options['floatfmt']}}}"
    if "float_format" in options:
        choices["float_format"] = options["float_format"]
    return tabulate(table, choices)
