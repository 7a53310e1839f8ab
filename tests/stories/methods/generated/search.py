"""Compiles generated scripts on a dummy table, and compares each method with its script on other tables."""

import argparse
import gc
import io
import random
import sys
import time
import traceback
import warnings
from collections import Counter
from contextlib import chdir, redirect_stdout
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import Path
from tempfile import TemporaryDirectory

import pandas as pd

from tests.stories.methods.generated.generator import draw_dummy, draw_script, draw_table
from tests.stories.methods.generated.structure import vary_tables
from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate_plan, instantiate
from zkp_nb.proving.project.source_fit import schema_difference
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.methods.assembly.assembling import assemble_method
from zkp_nb.stories.methods.evaluation.comparison import compare_table
from zkp_nb.stories.methods.evaluation.frames import select_columns
from zkp_nb.table.recorded.columns import typed_table
from zkp_nb.table.recorded.libraries import read_source
from zkp_nb.util.shared_work import sharing_work

FILE = "analysis.py"
TABLES, TABLES_PER_SCRIPT = 64, 4
MIN_COMPILED, MIN_COMPARED = 0.7, 0.85


class Outcome(StrEnum):
    SAME = "the same table"
    NOTHING = "the script raises or writes no row, and the method gives nothing"
    UNUSED = "the script raises at a line that the compiler declares fallible"
    CONDITION = "lost: a condition of the method fails"
    UNPROVABLE = "lost: the plan or the script's table cannot be proven"
    DIFFERENT = "different"


class Bench:
    """A folder for each dummy table, and one for the real table."""

    def __init__(self, root):
        self.dummies = [self._save(root / f"dummy{seed}", draw_dummy(seed)) for seed in range(2)]
        self.tables = [draw_table(seed) for seed in range(TABLES)]
        self._real = root / "real"

    @staticmethod
    def _save(folder, frame):
        folder.mkdir(exist_ok=True)
        frame.to_csv(folder / "staff.csv", index=False)
        return folder

    def compile(self, code, dummy=0):
        (self.dummies[dummy] / FILE).write_text(code)
        with redirect_stdout(io.StringIO()):
            return compile_script(Script(FILE, self.dummies[dummy]))

    def compare(self, code, method, frame, fallible=frozenset()):
        """The outcome on a file with this frame, and its cause."""
        self._save(self._real, frame)
        template = method.outputs["out"]
        written = run(code, self._real)
        has_rows = not isinstance(written, BaseException) and all(written.shape)
        try:
            tables = handed_over(method, self._real / "staff.csv")
            if has_rows:
                mismatch = compare_table(template, tables, written)
                return (Outcome.DIFFERENT, str(mismatch)) if mismatch else (Outcome.SAME, "")
            if not evaluate_plan(instantiate(template, tables), tables).rows:
                return Outcome.NOTHING, ""
        except ConditionFailed:
            return Outcome.CONDITION if has_rows else Outcome.NOTHING, ""
        except ZkpError as error:
            return Outcome.UNPROVABLE, error.what
        if not isinstance(written, BaseException):
            return Outcome.DIFFERENT, "only the method gives rows"
        stack = {
            Location(frame.filename, frame.lineno) for frame in traceback.extract_tb(written.__traceback__)
        }
        return Outcome.UNUSED if stack & fallible else Outcome.DIFFERENT, f"the script raises {written!r}"


def run(code, folder):
    """The frame that plain Python writes, or its exception."""
    variables = {"__name__": "__main__"}
    with chdir(folder), redirect_stdout(io.StringIO()), warnings.catch_warnings(action="ignore"):
        try:
            exec(compile(code, FILE, "exec"), variables)  # noqa: S102
        except (Exception, SystemExit) as error:  # noqa: BLE001 - the script may raise anything.
            return error
    out = variables["out"]
    return out.reset_index(drop=True) if isinstance(out, pd.DataFrame) else out


def tables_for(seed, tables):
    """Pairs of a table with the dummy's structure, and that table with another."""
    plain = [tables[(seed // 2 * TABLES_PER_SCRIPT + offset) % TABLES] for offset in range(TABLES_PER_SCRIPT)]
    return [*zip(plain, vary_tables(plain, random.Random(f"tables {seed}")), strict=True)]


def handed_over(method, file):
    """The sources as a handover reads them. Raises `ConditionFailed` if it would refuse the file."""
    frames = {}
    for name, source in method.sources.items():
        frame = read_source(source.reading, file)
        if difference := schema_difference(method, name, frame):
            raise ConditionFailed(difference)
        frames[name] = typed_table(select_columns(frame, [*source.columns]), source.columns)
        if source.unmet_columns({column.name: column.type.kind for column in frames[name].columns}):
            raise ConditionFailed("A column is missing, or has another type.")
    return bind_frames(frames)


def method_of(compilation):
    return template_of(compilation) and assemble_method("analysis", compilation, compilation.outputs)


def template_of(compilation):
    return None if compilation.problems or not compilation.outputs else compilation.outputs[0].template


def content_of(compilation):
    """All that the id of its method depends on."""
    return template_of(compilation), {name: source.columns for name, source in compilation.sources.items()}


@dataclass
class Report:
    compiled: int = 0
    refusals: Counter = field(default_factory=Counter)
    outcomes: Counter = field(default_factory=Counter)
    varied: Counter = field(default_factory=Counter)
    vacuous: list = field(default_factory=list)
    faults: list = field(default_factory=list)

    @sharing_work()
    def add(self, bench, seed):
        code = draw_script(seed)
        compilation = bench.compile(code)
        other = bench.compile(code, dummy=1)
        is_restricted = any("real data must" in note for note in compilation.assumptions + other.assumptions)
        if content_of(compilation) != content_of(other) and not is_restricted:
            self.faults.append(f"Seed {seed}: the method depends on the dummy data")
        if not (method := method_of(compilation)):
            self.refusals[(compilation.problems or compilation.outputs[0].problems)[0].cause] += 1
            return
        self.compiled += 1
        outcomes = Counter()
        for number, (plain, varied) in enumerate(tables_for(seed, bench.tables)):
            table = f"varied table {number}"
            outcome, cause = bench.compare(code, method, varied, compilation.fallible)
            self.varied[outcome] += 1
            if outcome in (Outcome.CONDITION, Outcome.UNPROVABLE):
                # A method may refuse another structure, but its values must still be compared.
                table = f"plain table {number}"
                outcome, cause = bench.compare(code, method, plain, compilation.fallible)
            outcomes[outcome] += 1
            if cause:
                print(f"Seed {seed}, {table}: {outcome}: {cause}", flush=True)
            if outcome is Outcome.DIFFERENT:
                self.faults.append(f"Seed {seed}, {table}: {cause}")
        self.outcomes += outcomes
        if not outcomes[Outcome.SAME] and outcomes[Outcome.CONDITION] + outcomes[Outcome.UNPROVABLE]:
            self.vacuous.append(seed)

    def failures(self):
        """The faults, and whatever makes their absence mean little."""
        useful, scripts = self.compiled - len(self.vacuous), self.compiled + self.refusals.total()
        compared = self.outcomes[Outcome.SAME] + self.outcomes[Outcome.NOTHING]
        return (
            self.faults
            + ["Too few scripts compile."] * (useful < MIN_COMPILED * scripts)
            + ["Too few comparisons agree."] * (compared < MIN_COMPARED * self.outcomes.total())
        )

    def __str__(self):
        lines = [f"{self.refusals.total()} scripts are refused:"]
        lines += [f"{count:6} {cause}" for cause, count in self.refusals.most_common()]
        lines += [
            f"{self.compiled} compile. Their tables of another structure, and with plain ones in place of the lost:"
        ]
        lines += [f"{self.varied[outcome]:6} {self.outcomes[outcome]:6} {outcome}" for outcome in Outcome]
        return "\n".join(
            [*lines, f"{len(self.vacuous)} methods gave none of their script's tables: {self.vacuous}"]
        )


def search(bench, seeds):
    report = Report()
    for seed in seeds:
        try:
            report.add(bench, seed)
        except Exception:  # noqa: BLE001 - a crash is a fault, and the search goes on.
            report.faults.append(f"Seed {seed}: {traceback.format_exc()}")
    return report


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=0, help="of the first script")
    parser.add_argument("--scripts", type=int, default=2000)
    parser.add_argument("--show", action="store_true", help="only print the first script and its tables")
    arguments = parser.parse_args()
    if arguments.show:
        print(draw_script(arguments.seed))
        pairs = tables_for(arguments.seed, [*map(draw_table, range(TABLES))])
        for number, (plain, varied) in enumerate(pairs):
            print(f"Varied table {number}:", varied.to_csv(index=False), sep="\n")
            print(f"Plain table {number}:", plain.to_csv(index=False), sep="\n")
        return
    gc.freeze()  # With the default settings, the collector scans the imported modules again and again.
    gc.set_threshold(20_000)
    with TemporaryDirectory() as root:
        report = search(Bench(Path(root)), range(arguments.seed, arguments.seed + arguments.scripts))
    print(report, f"{arguments.scripts} scripts in {time.process_time():.0f} CPU seconds", sep="\n")
    sys.exit("\n".join(report.failures()) or None)


if __name__ == "__main__":
    main()
