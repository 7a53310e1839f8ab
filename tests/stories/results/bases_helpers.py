"""What test_bases.py shares with other tests."""

# Where each kind of point starts in a setup of 16 lanes and depth 64, counted from the end of the file.
GRID = -64 * 16
BLINDS = GRID - 3 * 16
MONOMIALS = BLINDS - 1024


def with_point(content, index, point):
    start = len(content) + 32 * index
    return content[:start] + point + content[start + 32 :]


def negated(content, index):
    point = content[32 * index :][:32]
    return with_point(content, index, bytes([point[0] ^ 0x40]) + point[1:])
