"""`%zkp_marks` and `%zkp_publish`, which become methods of `ZkpMagics`."""

# IPython's decorators carry no types.
# mypy: disable-error-code="untyped-decorator,no-untyped-call"

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Final, Protocol

from IPython.core.magic import no_var_expand
from IPython.core.magic_arguments import argument, magic_arguments

from zkp_nb.errors import ZkpError
from zkp_nb.notebook.code.claimtext import read_arguments, unquoted
from zkp_nb.stories.in_notebook.marks.front_end import find_notebook, may_have_extension
from zkp_nb.stories.in_notebook.marks.stand_ins import command_page

if TYPE_CHECKING:
    from zkp_nb.stories.in_notebook.marks.table import MarksTable


_NOTICES: Final = {
    "on": "Marks are on. `%zkp_marks table` lists them.",
    "off": "Marks are off.",
    "publish": "This opens the dialog for publishing.",
}


class _Magics(Protocol):
    @property
    def _shell(self) -> Any: ...

    def _shown(self, result: MarksTable) -> MarksTable: ...


@no_var_expand
@magic_arguments()
@argument("switch", nargs="?", choices=("on", "off", "table"), default="on")
@argument(
    "--public",
    action="append",
    default=[],
    type=unquoted,
    metavar="FILE",
    help="a small file that readers may see",
)
@argument(
    "--person",
    action="append",
    default=[],
    type=unquoted,
    metavar="COLUMN",
    help="identifies a person; or each-row, or none",
)
@argument("--notebook", type=unquoted, metavar="FILE", help="the saved notebook, for the table")
@argument("-q", "--quiet", action="store_true", help="no progress bar")
def zkp_marks(magics: _Magics, line: str) -> MarksTable | None:
    """Marks each result: it can be confirmed, it is withheld, or it cannot be confirmed, and why.

    The cells are RUN again in another process. Without the Jupyter extension, the marks of the saved notebook
    appear as a table. While this line is in the notebook, `--public` and `--person` also apply to publishing.

    Examples:
        >>> %zkp_marks off
        Marks are off.
    """
    given = read_arguments(zkp_marks, line)
    if may_have_extension(magics._shell) and given.switch != "table" and not given.notebook:
        command_page(magics._shell, given.switch, _NOTICES[given.switch])
        return None
    if given.switch == "off":
        print(_NOTICES["off"])
        return None
    try:
        notebook = find_notebook(magics._shell, given.notebook)
    except ZkpError as error:
        if given.switch == "table":
            raise
        # The line stays in the notebook, so it must not stop nbconvert or papermill.
        print(f"No marks are shown. {error}")
        return None
    from zkp_nb.stories.in_notebook.marks.table import mark_saved_notebook

    marks = mark_saved_notebook(
        notebook, given.public, given.person, is_running=not given.notebook, quiet=given.quiet
    )
    return magics._shown(marks)


@no_var_expand
@magic_arguments()
@argument("--by", type=unquoted, metavar="NAME", help="your public name")
@argument("--setup", choices=("public", "draft"), help="the trusted setup; the public one may be downloaded")
@argument(
    "--without", action="append", default=[], metavar="RESULT", help="leave out a result, such as cell_4"
)
@argument("--with-code", action="store_true", help="publish the code too")
@argument("--no-row-counts", action="store_true", help="do not publish how many rows each step leaves")
@argument("--fresh-id", action="store_true", help="new dataset ids, which link it to no other publication")
@argument("--edition", type=unquoted, metavar="REASON", help="replace the last publication, at its link")
@argument(
    "--include",
    action="append",
    default=[],
    metavar="RESULT",
    help="publish what the last publication left out",
)
@argument("--earlier-figures", choices=["keep", "delete"], help="whether earlier editions are still served")
@argument("--edition-of", type=unquoted, metavar="LINK", help="the publication that --edition replaces")
@argument("--site", type=unquoted, metavar="FOLDER", help="add it to this folder, for any web host")
@argument("--url", type=unquoted, metavar="ADDRESS", help="the permanent address of a new site")
@argument("--no-site", action="store_true", help="publish without the notebook's site, and forget that")
@argument("--withdraw", type=unquoted, metavar="REASON", help="withdraw the publication, and do nothing else")
@argument("--ask-signer", action="store_true", help="write a private file with the data for a signer instead")
@argument("--to", action="append", default=[], metavar="KEY", help="encrypt that file to the signer's key")
@argument(
    "--table", action="append", default=[], type=unquoted, metavar="NAME", help="a table for the signer"
)
@argument("--propose", action="store_true", help="write a proposal for a reader and a custodian instead")
@argument("--notebook", type=unquoted, metavar="FILE", help="the saved notebook; by default this one")
@argument("--out", type=unquoted, metavar="FILE", help="by default beside the notebook")
@argument("--text", action="store_true", help="ask in text, instead of opening the dialog")
@argument("-y", "--yes", action="store_true", help="ask nothing, and accept all warnings")
@argument("-q", "--quiet", action="store_true", help="no progress bar")
def zkp_publish(magics: _Magics, line: str) -> None:
    """Shows what will become public, asks, and then writes the proven result and a page for readers.

    In Jupyter and without options, it opens a dialog. Otherwise it uses the notebook as last saved.

    Examples:
        >>> import nbformat
        >>> pd.DataFrame({"age": range(20, 60)}).to_csv("loans.csv")
        >>> cell = nbformat.v4.new_code_cell("import pandas as pd; pd.read_csv('loans.csv').age.mean()")
        >>> nbformat.write(nbformat.v4.new_notebook(cells=[cell]), "ages.ipynb")
        >>> %zkp_publish --notebook ages.ipynb --propose
        This uses ages.ipynb as last saved.
        Wrote the proposal ages.method. ...
    """
    given = read_arguments(zkp_publish, line)
    if may_have_extension(magics._shell) and not any(value or value == "" for value in vars(given).values()):
        command_page(magics._shell, "publish", _NOTICES["publish"])
        return
    from zkp_nb.stories.in_notebook.marks.text_dialog import publish_saved_notebook

    publish_saved_notebook(magics._shell, given)
