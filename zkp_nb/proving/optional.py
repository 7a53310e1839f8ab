"""`zkp.Distributed`, which exists without Dask too: `from zkp_nb import *` and `help` read every public name."""

from zkp_nb.errors import SetupError

try:
    from zkp_nb.proving.distributed import Distributed
except SetupError as error:
    _missing = error

    class Distributed:  # type: ignore[no-redef]
        """A prover on the workers of a Dask cluster. It needs the extra `distributed`."""

        def __init__(self, client: object = None) -> None:
            raise SetupError(_missing.what, todo=_missing.todo)


__all__ = ["Distributed"]
