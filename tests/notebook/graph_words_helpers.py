"""What test_graph_words.py shares with other tests."""

from __future__ import annotations

import xml.etree.ElementTree as ET


def rows(view):
    """The words of each row of a picture."""
    nodes = (part for part in ET.fromstring(view["svg"]).iter() if part.get("data-id"))
    texts = ([part for part in node.iter() if part.tag.endswith("}text")] for node in nodes)
    return [" ".join(filter(None, ("".join(part.itertext()).strip() for part in parts))) for parts in texts]
