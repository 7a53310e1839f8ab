import pytest

pytestmark = pytest.mark.slow("methods", one_in=5)
