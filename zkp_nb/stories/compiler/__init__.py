"""Compiles a script into the plans of its outputs. CPython runs the script on objects that hold no data.

Take this script:

    staff = pd.read_csv("staff.csv")
    limit = 50 if staff.age.max() > 60 else 40
    staff[staff.age >= limit].groupby("desk").size().to_csv("counts.csv")

1. `source` reads its text. Of a notebook, it joins the code cells and removes the magics.
2. `rewriting` turns each operation and each block into a call of `hooks`. The conditional expression becomes a call
   that gets its two sides as functions.
3. `execution` runs the rewritten code, with a `Session` for its state. `libraries` decides what each import and each
   call means, so `pd` is the stand-in for pandas from `zkp_nb.frontends`.
4. `file_access` answers `read_csv`. It reads the file, and gives the script a stand-in with only the names and types
   of the columns. The file becomes the source `staff.csv`.
5. `control_flow` gets a condition that depends on the data. It runs both sides, and merges 50 and 40 into one `case`
   expression. `objects` does the same for variables, lists and dictionaries.
6. The filter and the group-by add operators to the stand-in's plan. `to_csv` writes nothing, and notes that plan for
   `counts.csv`. `shown` and `charts` do so for what a script prints, displays and plots.
7. `outputs` adds the conditions under which the script does not fail. `schema` notes what the script could see of
   the file's header, which the method then requires of other data.
8. `passes` repeats steps 3 to 7 where one run is not enough, and returns a `Compilation` with a template for
   `counts.csv`. `zkp_nb.stories.methods` makes a method of that.

`sql` gives the same record for a SQL file. `conventions` holds the rules that a real run must apply too.

These terms are used throughout the package:

    stand-in     An object with the methods of a frame or a library, which builds a plan in place of a result.
    template     The plan of one output, in which the categories of a pivot may still be open.
    guard        A path condition: the data on which the script reaches a line.
    unknown      A value without a translation. It carries a problem, which costs the outputs that depend on it.
    spoil        To make an object unknown, because code that is not compiled may have changed it.
    spread       A pivot, which turns the values of a column into the names of columns.
    restriction  A proven condition that the data are shaped like the given file, where nothing else compiles.
    doubt        Code whose effect is not known, though it mostly has none.
    twin         A copy of a record that is one object in Python. A change to one must reach the other.
    shadow       The real frame behind the stand-in of a public table, from which a script may take constants.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from zkp_nb.stories.compiler.passes import compile_script

__all__ = ["compile_script"]


def __getattr__(name: str) -> object:
    # Running a script and proving a method need only `source`, `conventions` and `compilation`.
    if name != "compile_script":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from zkp_nb.stories.compiler.passes import compile_script

    return compile_script
