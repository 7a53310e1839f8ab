"""The numbers that statements prove, as typed values and as tables. Needs no data library."""

from zkp_nb.verification.results.collection import Results
from zkp_nb.verification.results.result import Result, Value
from zkp_nb.verification.results.tables import ResultTable

__all__ = ["Result", "ResultTable", "Results", "Value"]
