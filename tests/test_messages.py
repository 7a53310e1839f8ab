"""Messages are for users who have only the installed package."""

import ast
import re
from pathlib import Path

import zkp_nb

PAGE = re.compile(r"docs/[\w/-]+\.md")


def pages_named_in(source):
    """The pages of the manual that its strings name, apart from docstrings."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    constants = (node for node in nodes if isinstance(node, ast.Constant) and node not in docstrings)
    return [page for constant in constants for page in PAGE.findall(str(constant.value))]


def test_no_message_sends_a_user_to_a_file_of_the_repository():
    sources = {path: path.read_text("utf-8") for path in Path(zkp_nb.__file__).parent.rglob("*.py")}
    naming = {path.name for path, source in sources.items() if PAGE.search(source) and pages_named_in(source)}
    assert naming == {"manifests.py"}  # It writes the head of files in the repository.
