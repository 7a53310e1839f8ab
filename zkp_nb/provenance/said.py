"""The documented import path of `Said`."""

from zkp_nb.edges import Said

__all__ = ["Said"]
