"""Draws small analysis scripts from grammar.txt and structure.txt, and tables for them.

`== name` starts a rule whose options are blocks between lines of `--`. After `== name:` they are lines, or are
separated by ` ; `. `<name>` draws from a rule, and `<name frame>` also gives its `$` a value. `<name#1>` draws once for
the whole option. `<a|b>` chooses in place. A `<` or `>` after a space is Python's.
"""

import random
import re
from pathlib import Path

import numpy as np
import pandas as pd

from tests.stories.methods.generated.structure import with_tidy_columns

REFERENCE = re.compile(r"<(\w+)(#\d)?(?: (\w+))?>")
CHOICE = re.compile(r"<(?! |= )((?:[^<>\n]| [<>]=? )*?)>(?<! >)")


def read_rules(file):
    rules = {}
    for rule in re.split(r"(?m)^== ", Path(__file__).with_name(file).read_text())[1:]:
        name, colon, body = re.fullmatch(r"(?s)(\w+)(:?)(.*)", rule).groups()
        options = re.split(r"\n| ; ", body.strip()) if colon else re.split(r"(?m)^--$", body)
        rules[name] = [option.strip() for option in options]
    return rules


RULES = read_rules("grammar.txt") | read_rules("structure.txt")


def draw_script(seed):
    """Code that reads staff.csv, and writes its variable `out` to out.csv. Odd seeds draw from structure.txt."""
    code = expand("structure_script" if seed % 2 else "script", "", random.Random(seed))
    write = 'out.write_csv("out.csv")' if "polars" in code else 'out.to_csv("out.csv", index=False)'
    return "\n".join([*filter(str.strip, code.splitlines()), write, ""])


def expand(rule, frame, source):
    # References are put aside, since what they give may hold a `|`.
    text = REFERENCE.sub(lambda match: f"«{match[0][1:-1]}»", source.choice(RULES[rule]).replace("$", frame))
    while CHOICE.search(text):
        text = CHOICE.sub(lambda match: source.choice(match[1].split("|")), text)
    repeated = {}

    def draw(match):
        name, number, argument = REFERENCE.fullmatch(f"<{match[1]}>").groups()
        code = expand(name, argument or "", source)
        indent = re.match(" *", text[: match.start()].rpartition("\n")[2])[0]
        return (repeated.setdefault(match[1], code) if number else code).replace("\n", f"\n{indent}")

    return re.sub("«(.*?)»", draw, text)


def draw_dummy(seed):
    """A tidy table: no nulls, zeros or small groups. All have the same types."""
    source, rows = np.random.default_rng(seed), 36 + 12 * seed
    frame = pd.DataFrame(
        {
            "team": np.resize(["ops", "sales", "legal", *["design", "press"] * seed], rows),
            "sex": np.resize(["F", "M"], rows),
            "grade": source.integers(1, 4 + seed, rows),
            "age": source.integers(20, 65, rows),
            "pay": source.integers(10, 60 + 40 * seed, rows),
            "hours": source.integers(10, 40, rows),
            "bonus": source.integers(1, 9, rows) + 0.5,
            "hired": source.integers(0, 2, rows),
        }
    )
    return with_tidy_columns(frame)


def draw_table(seed):
    """A table with ties, zeros and values at the scripts' thresholds. The seed modulo 4 decides what else it has."""
    source = np.random.default_rng(seed)
    has_nulls, has_fractions, is_tiny = seed % 4 == 1, seed % 4 == 2 or seed % 8 == 1, seed % 4 == 3
    values = {
        "team": ["ops", "ops", "sales", "audit" if has_fractions else "legal"] + [None] * has_nulls,
        "sex": ["F", "M"] * 2 + ["X"] * has_fractions,
        "grade": [1, 2, 3] + [7] * has_fractions,
        "age": [19, 25, 30, 30, 40, 47, 50, 55, 64] + [71] * is_tiny,
        "pay": [0, 10, 20, 25, 30, 35, 45, 80]
        + [20.5, 33.25, 44.75, -2.5] * has_fractions
        + [None] * 2 * has_nulls,
        "hours": [0, 8, 20, 40] + [0] * 3 * is_tiny,
        "bonus": [0.0, 1.5, 4.0, 12.25] + [None] * 3 * has_nulls,
        "hired": [0, 1] + [seed // 4 % 2] * 2,
    }
    rows = source.integers(1, 6) if is_tiny else source.integers(9, 25)
    frame = pd.DataFrame({name: source.choice(pool, rows).tolist() for name, pool in values.items()})
    return with_tidy_columns(frame)
