"""Two threads can parse code at the same time."""

import ast
import gc
import threading
from concurrent.futures import ThreadPoolExecutor, wait

import pytest

from zkp_nb.notebook.tracking.isolation import become_background, isolate_background
from zkp_nb.util.syntax import parse_python


@pytest.mark.slow("workflows")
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


@pytest.mark.slow("workflows")
def test_a_background_thread_does_not_disturb_the_users_parse():
    isolate_background()
    parses = []

    def let_it_parse(phase, info):
        if not parses:
            parses.append(background.submit(ast.parse, "x = 1"))
            wait(parses, timeout=0.2)

    with ThreadPoolExecutor(1, initializer=become_background) as background:
        with pytest.raises(SyntaxError):
            background.submit(ast.parse, "x =").result()
        gc.collect()
        gc.callbacks.append(let_it_parse)
        try:
            tree = compile("x = [[[[1]]]]\n" * 5_000, "cell", "exec", ast.PyCF_ONLY_AST)  # as IPython does
        finally:
            gc.callbacks.remove(let_it_parse)
    assert len(tree.body) == 5_000
    assert ast.unparse(parses[0].result()) == "x = 1"
