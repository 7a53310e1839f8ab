"""A small notebook, and seeded edits of it. The same edits run against a shell and in JupyterLab."""

from __future__ import annotations

import ast
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

import pandas as pd

START = "%load_ext zkp_nb\nimport pandas as pd, zkp_nb as zkp\n%zkp_track on"

STATEMENTS = {
    "read": ['df = pd.read_csv("people.csv")'],
    "limit": ["limit = 25", "limit = 30", "limit = 35"],
    "function": [f"def with_bonus(frame):\n    return frame.assign(bonus=frame.age * {k})" for k in (2, 3)],
    "adults": ["df = df[df.age >= 23]", "df = df[df.age >= 21]"],
    "column": ['df["pay"] = df.pay + 100', 'df["pay"] = df.pay + 200'],
    "older": ["older = df[df.age >= limit]", "older = df[(df.age >= limit) & (df.age < 60)]"],
    "rich": ["rich = with_bonus(older)"],
    "train": ["train = rich.sample(20, random_state=1)", "train = rich.sample(20)"],
}
"""Each statement, with the corrections that it can get."""

OPTIONAL = {"adults", "column"}
"""The notebook still runs without these."""


def write_people(folder: Path) -> None:
    people = {"age": [18 + row * 11 % 47 for row in range(70)], "pay": range(30_000, 100_000, 1000)}
    pd.DataFrame(people).to_csv(folder / "people.csv", index=False)


@dataclass
class Steps:
    """The cells between the first one and the cards. Each has some statements, by their keys."""

    draw: Random
    cells: list[dict[str, str]] = field(
        default_factory=lambda: [{key: variants[0]} for key, variants in STATEMENTS.items()]
    )

    def code(self, index: int) -> str:
        return "\n\n".join(self.cells[index].values())

    def all_code(self) -> list[str]:
        return [*map(self.code, range(len(self.cells)))]

    def any_cell(self) -> int:
        return self.draw.randrange(len(self.cells))

    def correct(self) -> int:
        """Changes one statement, and returns its cell."""
        places = [
            (index, key) for index, cell in enumerate(self.cells) for key in cell if STATEMENTS[key][1:]
        ]
        index, key = self.draw.choice(places)
        others = [variant for variant in STATEMENTS[key] if variant != self.cells[index][key]]
        self.cells[index][key] = self.draw.choice(others)
        return index

    def merge(self) -> int | None:
        """Merges a cell with the one below, and returns it.

        Two steps of `df` stay apart: merged, they keep their two proofs, where a fresh run would make one.
        """
        has_df = [not cell.keys().isdisjoint({"read", *OPTIONAL}) for cell in self.cells]
        pairs = [index for index in range(len(has_df) - 1) if not (has_df[index] and has_df[index + 1])]
        if not pairs:
            return None
        index = self.draw.choice(pairs)
        self.cells[index] |= self.cells.pop(index + 1)
        return index

    def delete(self) -> int | None:
        """Deletes a cell that the others can do without, and returns where it was."""
        optional = [index for index, cell in enumerate(self.cells) if cell.keys() <= OPTIONAL]
        if not optional:
            return None
        index = self.draw.choice(optional)
        del self.cells[index]
        return index

    def fresh_frames(self, folder: Path) -> list[tuple[str, int]]:
        """The variable and the rows of each frame that the cells leave, from pandas alone."""
        variables, frames = {"pd": pd}, []
        for code in self.all_code():
            exec(code.replace("people.csv", (folder / "people.csv").as_posix()), variables)  # noqa: S102
            stored = (node for node in ast.walk(ast.parse(code)) if isinstance(node, ast.Assign))
            names = {ast.unparse(node.targets[0]).partition("[")[0] for node in stored} - {"limit"}
            frames += [(name, len(variables[name])) for name in names]
        return sorted(frames)
