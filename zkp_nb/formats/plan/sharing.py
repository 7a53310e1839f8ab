"""The shared form of a plan: a list in which each distinct node is written once, after the nodes that it refers to."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from functools import cache
from itertools import accumulate
from typing import Annotated, Final, NamedTuple

from pydantic import Field, JsonValue, TypeAdapter

from zkp_nb.formats.plan.expressions import (
    Call,
    Column,
    Literal,
    Node,
    Opaque,
    Unsupported,
    cached_on_node,
    children_of,
    content_text,
    distinct_nodes,
    folded_on_nodes,
)
from zkp_nb.formats.plan.operators import Operator, Project, Scan
from zkp_nb.util.shared_work import shared_by

MAX_BYTES: Final = 1024 * 1024
"""Of the shared form."""

MAX_SIZE: Final = 1_000_000
"""Of a plan as it is printed. A hundred shared expressions can stand for 2^100, and sentences write them out."""

MAX_DEPTH: Final = 200

_CHARACTERS_PER_NODE: Final = 32
_SPLIT: Final = "Split it into several outputs, or use a group-by in place of a long loop or a wide pivot."


class Extent(NamedTuple):
    """Of a node as a tree. `size` counts its nodes, and one more for each 32 characters of a string."""

    size: int
    depth: int


def check_extent(roots: Sequence[Node]) -> Extent:
    """The extent of some nodes together. Raises `Unsupported` if they are too deep, or too large to print."""
    extent = _total(map(_extent_of, roots))
    if extent.depth > MAX_DEPTH:
        raise Unsupported(f"The plan nests more than {MAX_DEPTH} operators and expressions.", todo=_SPLIT)
    if extent.size > MAX_SIZE:
        for size in accumulate(map(_printed_size, roots)):
            check_size(size)
    return extent


def tree_size(root: Node) -> int:
    """An analysis that visits each occurrence of a shared operator must first compare this with `MAX_SIZE`."""
    return _extent_of(root).size


@folded_on_nodes
def _extent_of(node: Node, children: list[Extent]) -> Extent:
    below = _total(children)
    return Extent(below.size + _own_size(node), below.depth + 1)


@cached_on_node
def _printed_size(root: Node) -> int:
    """Its size as a tree, in which an operator that a sentence defines by name counts only once."""
    sizes: dict[Node, int] = {}
    named: dict[Node, int] = {}
    for node in distinct_nodes([root]):
        size = _own_size(node) + sum(sizes.get(child, 0) for child in children_of(node))
        is_plain = isinstance(node, Scan) or (isinstance(node, Project) and node.input not in named)
        if isinstance(node, Operator) and not is_plain:
            named[node] = size
        else:
            sizes[node] = size
    return sizes.get(root, 0) + sum(named.values())


def _own_size(node: Node) -> int:
    return 1 + sum(len(text) // _CHARACTERS_PER_NODE for text in vars(node).values() if isinstance(text, str))


def _total(extents: Iterable[Extent]) -> Extent:
    sizes, depths = zip(Extent(0, 0), *extents, strict=True)
    return Extent(sum(sizes), max(depths))


def check_size(size: int) -> None:
    """Raises `Unsupported` above `MAX_SIZE`."""
    if size > MAX_SIZE:
        raise Unsupported(
            f"Written out in full, the plan has more than {MAX_SIZE:,} operators and expressions.",
            todo=_SPLIT,
        )


@cached_on_node
def check_limits(root: Node) -> None:
    """Raises `Unsupported` if a reader would refuse its shared form."""
    check_extent([root])
    _check_bytes(to_shared(root))


def _check_bytes(items: object) -> None:
    size = len(json.dumps(items, ensure_ascii=False, separators=(",", ":")).encode(errors="replace"))
    if size > MAX_BYTES:
        raise Unsupported(
            f"The plan takes {size:,} bytes, and at most {MAX_BYTES:,} are allowed.", todo=_SPLIT
        )


@shared_by()
def to_shared(root: Node) -> list[JsonValue]:
    """An item for each operator and expression, and the root last. `{"ref": n}` stands for item n, from 0."""
    numbers: dict[Node, int] = {}
    items: list[JsonValue] = []

    def write(value: Node | tuple[Node, ...] | JsonValue) -> JsonValue:
        if isinstance(value, tuple):
            return [*map(write, value)]
        if isinstance(value, str) or not isinstance(value, Node):
            return value
        if value in numbers:
            return {"ref": numbers[value]}
        return {name: write(field) for name, field in vars(value).items()}

    for node in distinct_nodes([root]):
        # The reason of an opaque column is private, so it must not tell two of them apart either.
        public = Opaque() if isinstance(node, Opaque) else node
        if public not in numbers and ("op" in vars(node) or node is root):
            items.append({"op": "opaque"} if isinstance(node, Opaque) else write(node))
            numbers[public] = len(items) - 1
        if public in numbers:
            numbers[node] = numbers[public]
    return items


def from_shared(items: object, root_type: type[Node] | None = None) -> Node:
    """The inverse of `to_shared`. `root_type` is needed for a root that is no operator or expression.

    Raises:
        ValueError: `to_shared` does not write these items.
        Unsupported: they are beyond the limits.
    """
    if not isinstance(items, list) or not items:
        raise ValueError("it is not a list of nodes")
    _check_bytes(items)
    nodes: list[Node] = []

    def read(value: object) -> object:
        if isinstance(value, list):
            return tuple(map(read, value))
        if not isinstance(value, dict):
            return value
        if "ref" not in value:
            return {name: read(field) for name, field in value.items()}
        number = value["ref"]
        if type(number) is not int or not 0 <= number < len(nodes):
            raise ValueError("a reference is not to an earlier node")
        return nodes[number]

    for number, item in enumerate(items, 1):
        nodes.append(_parse_item(read(item), root_type if number == len(items) else None))
    check_extent(nodes[-1:])
    if to_shared(nodes[-1]) != items:
        raise ValueError("its nodes are repeated, unused, incomplete or out of order")
    return nodes[-1]


@shared_by(lambda fields, node_type: (content_text(fields), node_type), limit=50_000)
def _parse_item(fields: object, node_type: type[Node] | None) -> Node:
    """Equal items give one node, so the outputs of a method and its receipts share all that is cached on it."""
    return node_type.model_validate(fields) if node_type else _items().validate_python(fields)


def from_tree(fields: object, root_type: type[Node] | None = None) -> Node:
    """Reads the nested form of earlier versions from parsed JSON. Raises `ValueError`."""
    return (root_type.model_validate_json if root_type else _items().validate_json)(json.dumps(fields))


@cache
def _items() -> TypeAdapter[Node]:
    return TypeAdapter(Annotated[Operator | Column | Literal | Call | Opaque, Field(discriminator="op")])
