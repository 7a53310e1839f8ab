"""What test_shortcut_forgeries.py shares with other tests."""

import json
import re

from zkp_nb import _core


def prove_regardless(prove, srs, text, *arguments, **options):
    """The engine refuses a false witness, so each rule that it names is multiplied by 0 in the prover's program."""
    program = json.loads(text)

    def times_0(node):
        program["nodes"] += [["c", "0"], ["*", len(program["nodes"]), node]]
        return len(program["nodes"]) - 1

    for _ in range(1 + len(program["constraints"]) + len(program["sums"])):
        try:
            return prove(srs, json.dumps(program).encode(), *arguments, **options)
        except _core.CoreError as error:
            kind, number = re.search(r"(sum|constraint) (\d+)", str(error)).groups()
        rules = program[f"{kind}s"]
        if kind == "constraint":
            rules[int(number)] = times_0(rules[int(number)])
        else:
            rules[int(number)] |= {key: times_0(rules[int(number)][key]) for key in ("expr", "value")}
    raise AssertionError("The engine made no proof.")
