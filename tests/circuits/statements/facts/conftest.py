import pytest

pytestmark = pytest.mark.slow("circuits", one_in=6)
