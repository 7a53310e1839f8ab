"""Stand-ins for numpy and math. Arrays are built on the stand-ins for pandas, which must be loaded first."""

import zkp_nb.frontends.pandas  # noqa: F401
