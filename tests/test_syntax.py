"""Two threads can parse code at the same time."""

import ast
import gc
import threading

from zkp_nb.util.syntax import parse_python


def test_a_parse_survives_another_that_starts_in_the_middle_of_it():
    others = []

    def let_another_thread_parse(phase, info):
        if not others:
            others.append(threading.Thread(target=ast.parse, args=["x = 1"]))
            others[0].start()
            others[0].join()

    gc.collect()
    gc.callbacks.append(let_another_thread_parse)
    try:
        tree = parse_python("x = [[[[1]]]]\n" * 5_000)
    finally:
        gc.callbacks.remove(let_another_thread_parse)
    assert others
    assert len(tree.body) == 5_000
