"""Lists the charts of notebooks, and counts those that a reader gets drawn.

    python benchmarks/public_charts.py NOTEBOOK...

This RUNS the notebooks, so read them first. public_notebooks.tsv lists their sources. Each needs samples of its data
files in its folder. A chart counts if it compiles and passes the self-check; nothing is proven.
"""

from __future__ import annotations

import argparse
from collections import Counter
from pathlib import Path

from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.stories.compiler import compile_script
from zkp_nb.stories.methods.assembly.assembling import ScriptRefused
from zkp_nb.stories.methods.making.draft import MakingOptions
from zkp_nb.stories.methods.making.purposes import AGREEMENT, without_self_check
from zkp_nb.stories.methods.making.shown import ShownDraft
from zkp_nb.util.shared_work import sharing_work


@sharing_work()
def count_charts(path: Path, *, check: bool) -> Counter[str]:
    """Prints each chart that is left out, and counts all by their status."""
    script = Script(path.name, path.resolve().parent, shown=ShownOptions(is_on=True))
    compilation = compile_script(script)
    draft = ShownDraft(script, compilation, MakingOptions("charts"))
    selection = draft.selection
    for compiled in selection.all_results:
        if compiled.result.kind != "chart":
            selection.leave_out(compiled.result.name, "withheld")
    purpose = AGREEMENT if check else without_self_check(AGREEMENT)
    try:
        for own_check in purpose.joint_checks:
            own_check(draft, None)
    except ScriptRefused as error:
        for compiled in selection.results:
            if compiled.outputs:
                selection.leave_out(compiled.result.name, "unconfirmed")
        print(f"  No chart is drawn. {error}")
    for problem in compilation.problems:
        print(f"  Later charts are not counted: {problem}")
    charts = [compiled.result for compiled in selection.results if compiled.result.kind == "chart"]
    for chart in charts:
        if chart.status != "confirmed":
            print(f"  {chart.name}: {selection.details.get(chart.name, chart.status)}")
    return Counter(chart.status for chart in charts)


def main() -> None:
    """Prints the counts of each notebook, and their sum."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("notebooks", nargs="+", type=Path, metavar="NOTEBOOK")
    parser.add_argument("--no-check", action="store_true", help="skip the self-check")
    options = parser.parse_args()
    total: Counter[str] = Counter()
    for path in options.notebooks:
        counts = count_charts(path, check=not options.no_check)
        print(f"{path}: {dict(counts)}", flush=True)
        total += counts
    print(f"In all: {dict(total)}")


if __name__ == "__main__":
    main()
