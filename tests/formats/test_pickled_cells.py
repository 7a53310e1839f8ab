"""A part that arrives in another process can be given to the core."""

import pickle

import numpy as np

from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.columns import Part


def test_cells_from_an_odd_offset_of_a_message_are_aligned():
    buffers = []
    pickled = pickle.dumps(Part("value", np.arange(100)), protocol=5, buffer_callback=buffers.append)
    shifted = [memoryview(b"\0" + bytes(buffer.raw()))[1:] for buffer in buffers]
    assert shifted
    cells = pickle.loads(pickled, buffers=shifted).cells
    assert vectors.dot(cells, cells) == sum(number**2 for number in range(100))
