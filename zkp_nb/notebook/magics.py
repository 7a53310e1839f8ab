"""The magics, such as %zkp_commit and %zkp_prove. `%zkp` lists them.

Each returns what it made, so `receipt = %zkp_prove adults` works, and shows its card also where it is not
the last line of a cell.
"""

# IPython's decorators carry no types.
# mypy: disable-error-code="untyped-decorator,no-untyped-call"

from __future__ import annotations

import ast
import inspect
import linecache
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar

from IPython.core.magic import Magics, cell_magic, line_magic, magics_class, no_var_expand
from IPython.core.magic_arguments import argument, magic_arguments
from IPython.display import display

from zkp_nb.errors import ProvingInterrupted, StatementError, ZkpError
from zkp_nb.formats.bundles import bundle_kind
from zkp_nb.formats.embedded import is_html
from zkp_nb.notebook import frame_proofs, session, state
from zkp_nb.notebook.accessors import ZkpAccessor
from zkp_nb.notebook.code.claimtext import (
    read_arguments,
    read_claim,
    read_scales,
    read_widths,
    unquoted,
)
from zkp_nb.notebook.code.frametext import is_claim, public_name, read_frames, variables_in
from zkp_nb.notebook.sql.running import sql
from zkp_nb.notebook.tracking.scheduling import DEFAULT_BUDGET
from zkp_nb.notebook.tracking.tracker import TrackingStatus, tracker
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.progress import progress_bar
from zkp_nb.proving import claims
from zkp_nb.receipt import Dataset, Receipt
from zkp_nb.stories.in_notebook.marks.frames import remember_frame
from zkp_nb.stories.in_notebook.marks.magics import zkp_marks, zkp_publish
from zkp_nb.util.suggestions import did_you_mean
from zkp_nb.verification.disclosure.report import Disclosure
from zkp_nb.verification.verdict import Verdict, verify
from zkp_nb.views.cards import LogView
from zkp_nb.views.graphview import GraphView

if TYPE_CHECKING:
    from zkp_nb.notebook.reporting import Report
    from zkp_nb.verification.auditing import Audit

Shown = TypeVar("Shown")


class Datasets(tuple[Dataset, ...]):
    """What `%zkp_commit a b` returns. A notebook shows the card of each."""

    def _ipython_display_(self) -> None:
        display(*self)


@magics_class
class ZkpMagics(Magics):
    """Commit frames, prove how they came to be, check receipts, read the log."""

    @no_var_expand
    @line_magic
    def zkp(self, line: str) -> object:
        """Lists the magics. `%zkp prove` explains one, and `%zkp prove adults` is `%zkp_prove adults`."""
        kinds = {name: "%" for name in self.magics["line"]} | {name: "%%" for name in self.magics["cell"]}
        magics = {name.removeprefix("zkp_"): getattr(self, name) for name in kinds if name != "zkp"}
        word, _, rest = line.strip().removeprefix("help").strip().partition(" ")
        if word in ("", "-h", "--help"):
            for name, magic in magics.items():
                print(f"{kinds[f'zkp_{name}']}zkp_{name}".ljust(13), _summary(magic))
            print("\n%zkp prove shows the options of one. In Python, use df.zkp.commit() and df.zkp.prove().")
            print(
                'df.zkp.publish("table.csv") writes a table for a reader, with a receipt that proves its values.'
            )
            return None
        if word not in magics:
            raise ZkpError(
                f"There is no magic %zkp_{word}.", todo=did_you_mean(word, magics) or "%zkp lists them."
            )
        if rest.strip() in ("", "-h", "--help") or kinds[f"zkp_{word}"] == "%%":
            print(inspect.getdoc(magics[word]))
            return None
        return magics[word](rest)

    @no_var_expand
    @magic_arguments()
    @argument("frames", nargs="+", metavar="FRAME", help="a variable, or an expression such as df.dropna()")
    @argument("--name", help="what the record calls it; by default the variable's name")
    @argument(
        "--scale",
        action="append",
        default=[],
        metavar="COLUMN=DIGITS",
        help="the number of decimal places; floats with more are rounded",
    )
    @argument(
        "--width",
        action="append",
        default=[],
        metavar="COLUMN=WIDTH",
        help="the bits of a number, or the maximum bytes of a string; gives smaller and faster proofs",
    )
    @argument("-q", "--quiet", action="store_true", help="no progress bar")
    @line_magic
    def zkp_commit(self, line: str) -> Dataset | Datasets:
        """Commits frames, logs their records and returns the dataset of each.

        The text of an expression becomes its public name, unless it has a literal, which could be private. `--scale`
        and `--width` apply to every frame that has the column. The same content under the same name is committed once.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = %zkp_commit loans --width age=8
            >>> dataset.name, dataset.n_rows
            ('loans', 3)
        """
        given = read_arguments(self.zkp_commit, line)
        texts = read_frames(given.frames)
        if given.name and len(texts) > 1:
            raise ZkpError(
                "--name names one frame, and several are given.", todo="Commit them one at a time."
            )
        frames = [self._variable(each) for each in texts]
        scales, widths = (
            _shared_out(read_scales(given.scale), frames),
            _shared_out(read_widths(given.width), frames),
        )
        datasets = Datasets(
            frame_proofs.commit(
                frame,
                unquoted(given.name) if given.name else public_name(text),
                scales=scale,
                widths=width,
                quiet=given.quiet,
            )
            for text, frame, scale, width in zip(texts, frames, scales, widths, strict=True)
        )
        for text, frame in zip(texts, frames, strict=True):
            remember_frame(text, frame)
        return self._shown(datasets if len(datasets) > 1 else datasets[0])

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
        split. `%zkp_prove adults mean("income")` proves a fact, and a claim's arguments may be variables.
        A split into more than six frames is stated as `folds`. Repeat `--from` for several parents.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> adults = loans[loans.age >= 18]
            >>> receipt = %zkp_prove adults --from loans --where "age >= 18"
            >>> receipt.exact
            True
        """
        given = read_arguments(self.zkp_prove, line)
        typed = [word for word in given.words if is_claim(word, self._shell.user_ns)]
        names = read_frames([word for word in given.words if word not in typed])
        wanted = [read_claim(word, self._evaluate) for word in typed]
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
        held = [public_name(text) or f"part {place}" for place, text in enumerate(names, 1)]
        variable = names[0] if names[0].isidentifier() or state.variable_of(frames[0]) else None
        if not parents and (given.where or len(frames) > 1) and variable is None:
            # No cell assigned it, so the frames that the expression reads are its parents.
            read = (self._shell.user_ns.get(each) for each in variables_in(names[0]))
            parents = [each for each in read if is_followed(each)]
        if len(frames) > 1:
            parts = dict(zip(held, frames, strict=True))
            proving = partial(
                frame_proofs.prove_split, parts, parents=parents, name=called, quiet=given.quiet
            )
        else:
            proving = partial(
                frame_proofs.prove,
                frames[0],
                wanted,
                parents=parents,
                name=called or public_name(names[0]),
                variable=variable,
                expression=names[0],
                quiet=given.quiet,
            )
        return self._shown(session.dry_run(proving) if given.dry_run else proving())

    @no_var_expand
    @magic_arguments()
    @argument(
        "receipt", help="a variable with a receipt or a frame, or the path of a receipt, a result or a report"
    )
    @argument(
        "--allow",
        action="append",
        default=[],
        metavar="WHAT",
        help="Accept this reservation, such as asserted.",
    )
    @argument(
        "--verifier", choices=("auto", "native", "reference", "both"), default="auto", help="who checks"
    )
    @line_magic
    def zkp_verify(self, line: str) -> Verdict | Audit:
        """Verifies a receipt as a third party would, and returns the verdict.

        A result, a report or a saved trail holds many receipts. It gets the audit that `zkp check` makes of it.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> path = loans.zkp.prove(zkp.sum("age")).save("sum.zkp")
            >>> verdict = %zkp_verify sum.zkp
            >>> verdict.ok
            True
        """
        given = read_arguments(self.zkp_verify, line)
        found = self._shell.user_ns.get(given.receipt)
        if is_followed(found):
            return self._shown(ZkpAccessor(found).verify(verifier=given.verifier, allow=given.allow))
        receipt = found.receipt if isinstance(found, Dataset) else found
        if not isinstance(receipt, Receipt):
            path = Path(unquoted(given.receipt)).expanduser()
            if not path.exists() and given.receipt.isidentifier():
                raise ZkpError(
                    f"{given.receipt} is neither a receipt in this notebook nor a file.",
                    todo="Name a variable that holds a receipt, or the path of a .zkp file.",
                )
            if path.is_file() and (bundle_kind(path) or is_html(path)):
                from zkp_nb.verification.result_check import check_result

                return self._shown(check_result(path, verifier=given.verifier, allow=given.allow))
            receipt = path
        verdict = verify(receipt, verifier=given.verifier, allow=given.allow)
        return self._shown(verdict)

    @no_var_expand
    @magic_arguments()
    @argument("limit", nargs="?", type=int, default=50, help="how many of the newest entries (default: 50)")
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
        given = read_arguments(self.zkp_log, line)
        if given.limit < 1:
            raise ZkpError("The number of entries to show must be at least 1.")
        return self._shown(LogView(session.project().log(given.limit)))

    @no_var_expand
    @magic_arguments()
    @argument("switch", nargs="?", choices=("on", "off", "status", "wait"), default="status")
    @argument(
        "--skip-displayed", action="store_true", help="with on: do not prove results that cells only display"
    )
    @argument(
        "--log-all",
        action="store_true",
        help="with on: also log displayed rows and results about a few people, which can identify them",
    )
    @argument(
        "--budget",
        type=float,
        metavar="SECONDS",
        help=f"with on: defer steps that are estimated to take more processor time (default: {DEFAULT_BUDGET:g})",
    )
    @line_magic
    def zkp_track(self, line: str) -> TrackingStatus:
        """Controls tracking, which proves each cell's changes in the background, and returns its status.

        `wait` blocks until every step found so far is logged, including those that were deferred for their cost, but
        not those about a few people. It covers the earlier lines of its own cell, and retries steps that failed on a
        full disk. It ends in an error if a step has failed or was refused, or if the server stays away; the steps then
        stay pending. A weak, asserted or held-back step is no error.

        `on` commits the existing frames, and resets the options that it is not given; `--budget inf` defers
        nothing. `off` cancels running, pending and deferred proofs.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = loans.zkp.commit()
            >>> status = %zkp_track on
            >>> %zkp_track wait
            Tracking is on: 1 committed.
            >>> %zkp_track off
            Tracking is off: 1 committed.
        """
        given = read_arguments(self.zkp_track, line)
        if given.skip_displayed and given.switch != "on":
            raise ZkpError(
                "--skip-displayed is an option of `on`.", todo="Write %zkp_track on --skip-displayed."
            )
        if given.log_all and given.switch != "on":
            raise ZkpError("--log-all is an option of `on`.", todo="Write %zkp_track on --log-all.")
        if given.budget is not None and not (given.switch == "on" and given.budget >= 0):
            raise ZkpError(
                "--budget is an option of `on`, and takes a number of seconds from 0.",
                todo="Write %zkp_track on --budget 60, or --budget inf to defer nothing.",
            )
        tracking = tracker(self._shell)
        match given.switch:
            case "on":
                budget = DEFAULT_BUDGET if given.budget is None else given.budget
                session.announce_uploads()
                tracking.start(displayed=not given.skip_displayed, budget=budget, logs_all=given.log_all)
            case "off":
                tracking.stop()
            case "wait":
                try:
                    tracking.scan_running_cell()
                    with progress_bar() as progress:
                        tracking.wait(progress)
                except KeyboardInterrupt:
                    raise ProvingInterrupted(
                        "The wait was stopped, but the proofs go on.", todo="%zkp_track off cancels them."
                    ) from None
                tracking.require_logged()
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
        name = read_arguments(self.zkp_sql, line).result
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
        """Returns the provenance graph of this notebook as it is now, or of one frame.

        With `anywidget` installed, it updates as proofs finish, and is interactive:

            Tab, up, down, Home, End   enter the graph, and move between its rows
            left, right                go to a frame's parent or child
            click or Enter, Escape     show a step's code, meaning, columns and receipt; return to the overview
            /                          search by frame, call, column or state; Enter goes to the next match

        It opens without the frames that were only displayed. Beyond 24 rows, runs of exact steps share a row, but a
        step that is not exact never does. "Every step" unfolds it, and "Whole project" adds earlier runs
        and other notebooks.

        The whole project is the newest 5,000 entries of its own ledger, or the newest 500 of a server's and the
        lineage of your own tables.
        A frame that was committed under two trusted setups is drawn once, unless its origins differ: the earlier is
        then named `NAME (other setup)`.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> dataset = %zkp_commit loans
            >>> graph = %zkp_graph loans
            >>> print(graph)
            ● loans [committed] Nothing is said about its origin.
        """
        given = read_arguments(self.zkp_graph, line)
        return self._shown(session.graph(None if given.frame is None else self._variable(given.frame)))

    @no_var_expand
    @magic_arguments()
    @argument("about", nargs="*", metavar="FRAME", help="frames or receipts; by default this notebook's")
    @argument("--out", metavar="FILE", help="by default report.html")
    @argument("--policy", metavar="FILE", help="a TOML file, as for zkp audit")
    @argument("--method", metavar="FILE", help="a method file, as for zkp audit")
    @argument("--title", help="the heading of the report")
    @argument("--history", action="store_true", help="also report the earlier versions of tables")
    @line_magic
    def zkp_report(self, line: str) -> Report:
        """Writes an audit report, as one HTML file that holds the receipts.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> receipt = %zkp_prove loans mean("age")
            >>> written = %zkp_report loans --out loans.html
            >>> written.path.name
            'loans.html'
        """
        from zkp_nb.notebook.reporting import report

        given = read_arguments(self.zkp_report, line)
        options = (given.out, given.policy, given.method, given.title)
        out, policy, method, title = (option and unquoted(option) for option in options)
        names = [*given.about]
        if out is None and names and unquoted(names[-1]).lower().endswith(".html"):
            out = unquoted(names.pop())
        about = [self._variable(each) for each in read_frames(names)] if names else None
        return self._shown(
            report(
                about, out or "report.html", policy=policy, method=method, title=title, history=given.history
            )
        )

    @no_var_expand
    @magic_arguments()
    @line_magic
    def zkp_begin(self, line: str) -> None:
        """Marks the first cell of a method: `zkp.agree()` and `zkp.make_method()` leave out all that ran earlier.

        Examples:
            >>> %zkp_begin
            A method of this notebook begins with this cell.
        """
        read_arguments(self.zkp_begin, line)
        print(
            "A method of this notebook begins with this cell."
        )  # cell_script.py finds the mark in the code.

    zkp_marks = line_magic(zkp_marks)
    zkp_publish = line_magic(zkp_publish)

    @property
    def _shell(self) -> Any:
        return self.shell

    def _variable(self, name: str) -> object:
        """The value of a variable, or of an expression such as `folds[0]` or `df.dropna()`."""
        try:
            return self._shell.ev(name)
        except NameError as error:
            known = [each for each, value in self._shell.user_ns.items() if is_followed(value)]
            raise ZkpError(
                f"There is no variable called {error.name or name}.",
                todo=did_you_mean(error.name, known) or "Run the cell that makes it, or check the spelling.",
            ) from None
        except Exception as error:  # noqa: BLE001 - any code of the user's, any error
            raise ZkpError(
                f"{name} cannot be computed: it raises {type(error).__name__}.",
                todo="Run it in a cell of its own to see why.",
            ) from None

    def _evaluate(self, node: ast.expr) -> Any:
        """Evaluates an argument of a claim in the user's namespace."""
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


def _summary(magic: Callable[..., object]) -> str:
    """The first line of a magic's docstring, without the usage text that IPython prepends."""
    return str(magic.parser.description).strip().partition("\n")[0]  # type: ignore[attr-defined]


def _shared_out(declared: dict[str, int], frames: Sequence[object]) -> list[dict[str, int]]:
    """Splits column declarations among frames. One for an unknown column goes to all, so that it is rejected."""
    if not declared or len(frames) == 1:
        return [declared] * len(frames)
    names = [
        {*map(str, getattr(it, "columns" if hasattr(it, "zkp") else "column_names", ()))} for it in frames
    ]
    known = set[str]().union(*names)
    return [{name: it for name, it in declared.items() if name in own or name not in known} for own in names]


def _value_is_dropped(shell: Any) -> bool:
    """Whether the running statement is neither an assignment nor the cell's last, so its value is not shown."""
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
