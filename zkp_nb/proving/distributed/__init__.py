"""Proving on the workers of a Dask cluster; see docs/large-tables.md#distributed-proving."""

from zkp_nb.errors import SetupError
from zkp_nb.util.version import install_command

try:
    import distributed  # noqa: F401
except ImportError:
    raise SetupError(
        "Distributed proving needs Dask.", todo=f"Install it: {install_command('distributed')}"
    ) from None

from zkp_nb.proving.distributed.prover import Distributed

__all__ = ["Distributed"]
