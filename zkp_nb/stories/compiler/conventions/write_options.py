"""Turns the arguments of a writer into the options that a method records."""

from __future__ import annotations

import codecs
import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Final

from zkp_nb.formats.methods.files import WriteOptions

FILE_ARGUMENTS: Final = ("path_or_buf", "path", "file", "buf", "excel_writer", "workbook")

_SYNONYMS: Final = {
    "separator": "sep", "null_value": "na_rep", "include_header": "header", "line_terminator": "lineterminator",
    "datetime_format": "date_format", "force_ascii": "ensure_ascii",
}  # fmt: skip
_CHOICES: Final[dict[tuple[str, str], dict[str, object]]] = {
    ("include_bom", "True"): {"encoding": "utf-8-sig"}, ("include_bom", "False"): {},
    ("decimal_comma", "True"): {"decimal": ","}, ("decimal_comma", "False"): {},
    ("quote_style", "always"): {"quoting": 1}, ("quote_style", "non_numeric"): {"quoting": 2},
    ("quote_style", "necessary"): {}, ("quotechar", '"'): {}, ("date_format", "epoch"): {}, ("tablefmt", "pipe"): {},
}  # fmt: skip
_NOT_RECORDED: Final = re.compile(
    "columns|index(_label)?|mode|compression|engine|chunksize|sheet_name|worksheet|default|allow_nan"
    "|float_format|floatfmt|(float|double)_precision|freeze_panes|merge_cells"
)
"""These shape the table itself, or change no cell."""

_FIXED_POINT: Final = re.compile(r"([$£€]?)(?:%0?|\{0?:0?)?(,?)\.([0-9]{1,2})f\}?( ?\\?%)?%?")


def recorded_options(arguments: Mapping[str, object]) -> tuple[WriteOptions, list[str]]:
    """The options, and the names of the arguments that they cannot express. Raises as `fixed_point`."""
    options, ignored = WriteOptions(float_format=fixed_point(arguments)[0]), []
    for name, value in arguments.items():
        if (
            value is None
            or _NOT_RECORDED.fullmatch(name)
            or (name == "header" and not isinstance(value, int))
        ):
            continue
        try:
            own = {_SYNONYMS.get(name, name): codecs.lookup(str(value)).name if name == "encoding" else value}
            options = WriteOptions.model_validate(
                options.model_dump() | _CHOICES.get((name, str(value)), own)
            )
        except ValueError, LookupError:
            ignored.append(name)
    return options, ignored


def json_arguments(writer: str, arguments: Mapping[str, object], *, is_series: bool) -> dict[str, object]:
    """Those of a JSON writer, with the `orient` of `WriteOptions`, and with whether that shows the index."""
    if writer != "to_json":
        return {**arguments, "orient": "records", "lines": writer.endswith("ndjson")}
    orient = arguments.get("orient") or "columns"
    has_index = orient not in ("records", "values") and arguments.get("index") is not False
    if is_series:
        orient = f"{orient} series" if orient in ("split", "table") else "series" if has_index else "list"
    return {**arguments, "orient": orient, "index": has_index}


def fixed_point(arguments: Mapping[str, object]) -> tuple[str | None, int | None]:
    """The format of floats as for `str.format`, and its decimals.

    Raises:
        ValueError: it does not have a fixed number of decimals.
    """
    given = arguments.get("float_format", arguments.get("floatfmt"))
    if (digits := arguments.get("float_precision", arguments.get("double_precision"))) is not None:
        given = f".{digits}f"
    if given is None:
        return None, None
    with suppress(TypeError):
        if parts := _FIXED_POINT.fullmatch(getattr(given, "__self__", str(given))):
            return f"{parts[1]}{{:{parts[2]}.{parts[3]}f}}{parts[4] or ''}", int(parts[3])
    raise ValueError("not a fixed number of decimals")
