"""Proving on the workers of a Dask cluster; see docs/large-tables.md#distributed-proving."""

from zkp_nb.errors import SetupError

try:
    import distributed  # noqa: F401
except ImportError:
    raise SetupError(
        "Distributed proving needs Dask.", todo='Install it: pip install "zkp-nb[distributed]".'
    ) from None

from zkp_nb.proving.distributed.prover import Distributed

__all__ = ["Distributed"]
