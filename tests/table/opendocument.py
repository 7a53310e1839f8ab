"""Writes small .ods files. A row or a cell that is given as XML is written as it is."""

import zipfile

PREFIX = "urn:oasis:names:tc:opendocument:xmlns"
COVERED = "<table:covered-table-cell/>"
ERROR = (
    '<table:table-cell table:formula="of:=NA()" office:value-type="string" office:string-value=""'
    ' calcext:value-type="error"><text:p>#N/A</text:p></table:table-cell>'
)


def cell(value, **counts):
    if str(value).startswith("<"):
        return value
    attributes = " ".join(f'table:number-{name.replace("_", "-")}="{n}"' for name, n in counts.items())
    kind = '"string"' if isinstance(value, str) else f'"float" office:value="{value}"'
    return (
        f"<table:table-cell {attributes} office:value-type={kind}><text:p>{value}</text:p></table:table-cell>"
    )


def covered(value):
    return cell(value).replace("table:table-cell", "table:covered-table-cell")


def zero_shown_as(text):
    return (
        cell(0).replace(">0<", f">{text}<").replace(" office:value=", ' table:formula="of:=A1" office:value=')
    )


def row(cells, repeated=1):
    if isinstance(cells, str):
        return cells
    content = "".join(map(cell, cells))
    return f'<table:table-row table:number-rows-repeated="{repeated}">{content}</table:table-row>'


def write(path, **sheets):
    namespaces = " ".join(f'xmlns:{name}="{PREFIX}:{name}:1.0"' for name in ("office", "table", "text"))
    namespaces += ' xmlns:calcext="urn:org:documentfoundation:names:experimental:calc:xmlns:calcext:1.0"'
    tables = "".join(
        f'<table:table table:name="{name}">{"".join(map(row, rows))}</table:table>'
        for name, rows in sheets.items()
    )
    body = f"<office:body><office:spreadsheet>{tables}</office:spreadsheet></office:body>"
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("mimetype", "application/vnd.oasis.opendocument.spreadsheet")
        archive.writestr("META-INF/manifest.xml", f'<manifest xmlns="{PREFIX}:manifest:1.0"/>')
        archive.writestr(
            "content.xml", f"<office:document-content {namespaces}>{body}</office:document-content>"
        )
    return path
