"""The public claims, with the retired circuit in place of each operation.

Released receipts of those circuits still verify, so they keep their tests with honest and forged witnesses.
"""

from inspect import getmembers, isfunction

from tests.legacy import columns_claims, conversions_claims, rows_claims, windows_claims
from zkp_nb.proving import claims as _live

RETIRED = {
    name: function
    for module in (columns_claims, conversions_claims, rows_claims, windows_claims)
    for name, function in getmembers(module, isfunction)
    if function.__module__ == module.__name__ and name in _live.__all__
}


def __getattr__(name):
    return RETIRED.get(name) or getattr(_live, name)
