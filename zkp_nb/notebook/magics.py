"""The notebook's verbs: %zkp_commit, %zkp_prove, %zkp_verify, %zkp_log, %zkp_track, %zkp_graph, %%zkp_sql.

Each returns what it made, so `receipt = %zkp_prove adults` works, and shows its card also where it is not
the last line of a cell.
"""

# IPython's decorators carry no types.
# mypy: disable-error-code="untyped-decorator,no-untyped-call"

from __future__ import annotations

import ast
import linecache
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

from IPython.core.magic import Magics, cell_magic, line_magic, magics_class, no_var_expand
from IPython.core.magic_arguments import argument, magic_arguments
from IPython.display import display

from zkp_nb.disclosure.report import Disclosure
from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.notebook import session
from zkp_nb.notebook.code.claimtext import read_claim, read_scales, read_widths, split_words, unquoted
from zkp_nb.notebook.sql.running import sql
from zkp_nb.notebook.tracking import TrackingStatus, tracker
from zkp_nb.notebook.views.cards import LogView
from zkp_nb.notebook.views.graphview import GraphView
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.statements import claims
from zkp_nb.verification.verdict import Verdict, verify

Shown = TypeVar("Shown")


@magics_class
class ZkpMagics(Magics):
    """Commit frames, prove how they came to be, check receipts, read the log."""

    @no_var_expand
    @magic_arguments()
    @argument("frame", help="variable that holds the frame")
    @argument("--name", help="what the record calls it; by default the variable's name")
    @argument(
        "--scale",
        action="append",
        default=[],
        metavar="COLUMN=DIGITS",
        help="so many digits after the point; floats without a last one are rounded",
    )
    @argument(
        "--width",
        action="append",
        default=[],
        metavar="COLUMN=BITS",
        help="a column of numbers of so many bits: smaller and faster proofs",
    )
    @argument("-q", "--quiet", action="store_true", help="no progress bar")
    @line_magic
    def zkp_commit(self, line: str) -> Dataset:
        """Commits a frame, logs its record and returns the dataset.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = %zkp_commit loans --width age=8
            >>> dataset.name, dataset.n_rows
            ('loans', 3)
        """
        given = _read(self.zkp_commit, line)
        frame = self._variable(given.frame)
        name = unquoted(given.name) if given.name else given.frame
        scales, widths = read_scales(given.scale), read_widths(given.width)
        dataset = session.commit(frame, name, scales=scales, widths=widths, quiet=given.quiet)
        return self._shown(dataset)

    @no_var_expand
    @magic_arguments()
    @argument(
        "words", nargs="+", metavar="FRAME_OR_CLAIM", help='variables, and claims such as mean("income")'
    )
    @argument(
        "--from", dest="parents", action="append", default=[], metavar="PARENT", help="frame it came from"
    )
    @argument("--where", metavar='"PREDICATE"', help='short for filter("PREDICATE")')
    @argument("--name", help="what the frame's record calls it; by default the variable's name")
    @argument("-q", "--quiet", action="store_true", help="no progress bar")
    @argument("--dry-run", action="store_true", help="log nothing, and show what the receipt would disclose")
    @line_magic
    def zkp_prove(self, line: str) -> Receipt | Disclosure:
        """Returns a receipt that proves how a frame was derived, or claims about it.

        `%zkp_prove adults` finds the parent and the strongest statement that holds. `%zkp_prove train test` proves a
        split. `%zkp_prove adults mean("income")` proves a fact.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> adults = loans[loans.age >= 18]
            >>> receipt = %zkp_prove adults --from loans --where "age >= 18"
            >>> receipt.exact
            True
        """
        given = _read(self.zkp_prove, line)
        names = [word for word in given.words if "(" not in word]
        wanted = [read_claim(word, self._evaluate) for word in given.words if "(" in word]
        if given.where:
            wanted.append(claims.filter(unquoted(given.where)))
        if not names:
            raise ZkpError("No frame is named.", todo="Write %zkp_prove FRAME, then the claims.")
        frames = [self._variable(name) for name in names]
        if len(frames) > 1 and wanted:
            raise StatementError(
                "Several frames are named, but a claim is about one frame.",
                todo="Leave out the claims to prove a split, or prove them one frame at a time.",
            )
        parents = [self._variable(name) for name in given.parents]
        called = unquoted(given.name) if given.name else None
        if len(frames) > 1:
            parts = dict(zip(names, frames, strict=True))
            proving = partial(session.prove_split, parts, parents=parents, name=called, quiet=given.quiet)
        else:
            proving = partial(
                session.prove,
                frames[0],
                wanted,
                parents=parents,
                name=called or names[0],
                variable=names[0],
                quiet=given.quiet,
            )
        return self._shown(session.dry_run(proving) if given.dry_run else proving())

    @no_var_expand
    @magic_arguments()
    @argument("receipt", help="a variable with a receipt, or the path of a .zkp file")
    @argument(
        "--verifier", choices=("auto", "native", "reference", "both"), default="auto", help="who checks"
    )
    @line_magic
    def zkp_verify(self, line: str) -> Verdict:
        """Verifies a receipt as a third party would, and returns the verdict.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> path = loans.zkp.prove(zkp.sum("age")).save("sum.zkp")
            >>> verdict = %zkp_verify sum.zkp
            >>> verdict.ok
            True
        """
        given = _read(self.zkp_verify, line)
        found = self._shell.user_ns.get(given.receipt)
        receipt = found.receipt if isinstance(found, Dataset) else found
        if not isinstance(receipt, Receipt):
            path = Path(unquoted(given.receipt)).expanduser()
            if not path.exists() and given.receipt.isidentifier():
                if hasattr(found, "zkp"):
                    raise ZkpError(
                        f"{given.receipt} is a frame.",
                        todo=f"Its receipts are in {given.receipt}.zkp.history().",
                    )
                raise ZkpError(
                    f"{given.receipt} is neither a receipt in this notebook nor a file.",
                    todo="Name a variable that holds a receipt, or the path of a .zkp file.",
                )
            receipt = path
        verdict = verify(receipt, verifier=given.verifier)
        return self._shown(verdict)

    @no_var_expand
    @magic_arguments()
    @argument("limit", nargs="?", type=int, default=50, help="how many entries, the newest first")
    @line_magic
    def zkp_log(self, line: str) -> LogView:
        """Returns the newest entries of the log.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = %zkp_commit loans
            >>> log = %zkp_log 20
            >>> print(log)
            0  ● `loans` is committed: 3 rows, 1 column. [committed]
        """
        given = _read(self.zkp_log, line)
        if given.limit < 1:
            raise ZkpError("The number of entries to show must be at least 1.")
        return self._shown(LogView(session.project().log(given.limit)))

    @no_var_expand
    @magic_arguments()
    @argument("switch", nargs="?", choices=("on", "off", "status", "wait"), default="status")
    @line_magic
    def zkp_track(self, line: str) -> TrackingStatus:
        """Controls tracking, which proves each cell's changes in the background, and returns its status.

        `wait` blocks until every step found so far is logged.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> status = %zkp_track on
            >>> %zkp_track wait
            Tracking is on: 1 committed.
            >>> %zkp_track off
            Tracking is off: 1 committed.
        """
        switch = _read(self.zkp_track, line).switch
        tracking = tracker(self._shell)
        {"on": tracking.start, "off": tracking.stop, "wait": tracking.wait}.get(switch, lambda: None)()
        return self._shown(tracking.status())

    @no_var_expand
    @magic_arguments()
    @argument("result", nargs="?", help="variable that gets the result")
    @cell_magic
    def zkp_sql(self, line: str, cell: str) -> object:
        """Runs the cell as a SQL query over the notebook's frames and returns the result.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> %%zkp_sql adults
            ... SELECT * FROM loans WHERE age >= 18
               age
            0   40
            1   65
        """
        name = _read(self.zkp_sql, line).result
        if name is not None and not name.isidentifier():
            raise ZkpError(f"{name} is not a valid variable name.", todo="Write %%zkp_sql result.")
        result = sql(cell)
        if name is not None:
            self._shell.user_ns[name] = result
        return result

    @no_var_expand
    @magic_arguments()
    @argument("frame", nargs="?", help="variable; the graph shows what it came from and what came from it")
    @line_magic
    def zkp_graph(self, line: str) -> GraphView:
        """Returns the provenance graph of the project, or of one frame.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = %zkp_commit loans
            >>> graph = %zkp_graph loans
            >>> print(graph)
            ● loans [committed] Nothing is said about its origin.
        """
        given = _read(self.zkp_graph, line)
        return self._shown(session.graph(None if given.frame is None else self._variable(given.frame)))

    @property
    def _shell(self) -> Any:
        return self.shell

    def _variable(self, name: str) -> object:
        """What a variable holds, or has at a place: `folds[0]`, `parts['train']`."""
        value: object = None
        try:
            match ast.parse(name, mode="eval").body:
                case ast.Name(id=held):
                    value = self._shell.user_ns[held]
                case ast.Subscript(value=ast.Name(id=held), slice=ast.Constant(value=int() | str() as place)):
                    value = self._shell.user_ns[held][place]
                case _:
                    raise ZkpError(
                        f"{name} is no variable.", todo="Give the frame a name first, and write that."
                    )
        except (SyntaxError, LookupError, TypeError):
            raise ZkpError(
                f"There is no variable called {name}.",
                todo="Run the cell that makes it, or check the spelling.",
            ) from None
        return value

    def _evaluate(self, node: ast.expr) -> Any:
        """An argument of a claim, as the user's own code: variables count."""
        try:
            return self._shell.ev(ast.unparse(node))
        except Exception as error:  # noqa: BLE001 - any code of the user's, any error
            raise StatementError(
                f"The argument {ast.unparse(node)} cannot be computed.",
                why=f"{type(error).__name__}: {error}.",
            ) from None

    def _shown(self, result: Shown) -> Shown:
        if _value_is_dropped(self._shell):
            display(result)
        return result


def _read(magic: Callable[[str], object], line: str) -> Any:
    """Parses a magic's line. IPython's own splitter would take `mean("x", "y")` apart at the blank."""
    parser: Any = magic.parser  # type: ignore[attr-defined]
    return parser.parse_intermixed_args(split_words(line))


def _value_is_dropped(shell: Any) -> bool:
    """Whether the running line stands alone and is not the cell's last, so that nobody shows its value."""
    frame = sys._getframe(1)
    while frame is not None and frame.f_globals is not shell.user_ns:
        frame = frame.f_back  # type: ignore[assignment]
    if frame is None or shell.ast_node_interactivity != "last_expr":
        return False
    try:
        body: Sequence[ast.stmt] = ast.parse("".join(linecache.getlines(frame.f_code.co_filename))).body
    except SyntaxError:
        return False
    running = [each for each in body if each.lineno <= frame.f_lineno <= (each.end_lineno or each.lineno)]
    return bool(running) and running[-1] is not body[-1] and not isinstance(running[-1], ast.Assign)
