"""Runs one target under atheris: `python -m tests.soundness.fuzz.fuzz TARGET [libFuzzer's arguments]`. See run.sh."""

from __future__ import annotations

import json
import random
import sys
from contextlib import suppress

import atheris

with atheris.instrument_imports(include=["zkp_nb"]):
    from tests.soundness.fuzz import targets
    from zkp_nb.circuits.statement import kinds
    from zkp_nb.errors import ZkpError

    kinds()  # they are imported on first use, which would be too late

EDGES = [
    None,
    True,
    0,
    -1,
    1,
    3,
    64,
    2**16,
    2**31,
    2**53 - 1,
    0.5,
    1e300,
    "",
    "0",
    "-1",
    "9" * 80,
    "\x1b",
    [],
    {},
]


def places(value):
    """Every container in a JSON value, with each of its keys."""
    keys = list(value) if isinstance(value, dict) else range(len(value)) if isinstance(value, list) else ()
    for key in keys:
        yield value, key
        yield from places(value[key])


def mutate_json(data, most, seed):
    """Changes one value of a document; mutated bytes are hardly ever JSON."""
    rng = random.Random(seed)
    try:
        document = json.loads(data)
        found = list(places(document))
        (container, key), (other, other_key) = rng.choice(found), rng.choice(found)
    except ValueError, IndexError, RecursionError:
        return atheris.Mutate(data, most)
    value = container[key]
    match rng.randrange(8):
        case 0:
            return atheris.Mutate(data, most)
        case 1:
            del container[key]
        case 2 if isinstance(container, list):
            container.insert(key, value)
        case 3:
            container[key] = json.loads(json.dumps(other[other_key]))
        case 4 | 5 if type(value) is int:
            container[key] = rng.choice([value + 1, value - 1, value * 2, value // 2])
        case 4 | 5 if isinstance(value, str):
            container[key] = atheris.Mutate(value.encode(errors="replace"), len(value) + 8).decode("latin-1")
        case _:
            container[key] = rng.choice(EDGES)
    return json.dumps(document, separators=(",", ":")).encode()[:most]


def main():
    name = sys.argv.pop(1)

    def run(data):
        with suppress(ZkpError):
            targets.PYTHON[name](data)

    mutator = {"custom_mutator": mutate_json} if name in ("receipt", "opening", "program") else {}
    atheris.Setup(sys.argv, run, **mutator)
    atheris.Fuzz()


if __name__ == "__main__":
    main()
