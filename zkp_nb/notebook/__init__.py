"""The notebook integration: magics, the `df.zkp` accessors and cards.

It uses the project and contains no cryptography. `%load_ext zkp_nb` loads it.
"""

from __future__ import annotations

from typing import Any

from zkp_nb._registration import register_accessors

__all__ = ["load_ipython_extension", "register_accessors"]


def load_ipython_extension(shell: Any) -> None:
    """Registers the magics, accessors and cards with an IPython shell. `%load_ext zkp_nb` calls it.

    Examples:
        >>> zkp.load_ipython_extension(get_ipython())
        >>> %zkp_track status
        Tracking is off: no frame seen yet.
    """
    from zkp_nb.notebook.cell_history import record_cells
    from zkp_nb.notebook.graphcomm import open_comm
    from zkp_nb.notebook.magics import ZkpMagics
    from zkp_nb.notebook.shell import watch_cells
    from zkp_nb.views.formatters import register_formatters

    register_accessors()
    register_formatters(shell)
    watch_cells(shell)
    record_cells(shell)
    shell.register_magics(ZkpMagics)
    open_comm(shell)
