import pytest

from zkp_nb.util import shared_work
from zkp_nb.util.shared_work import shared_by, sharing_work


@shared_by()
def fresh(*_, **__):
    return object()


def test_results_last_as_long_as_the_outermost_block():
    assert fresh(1) is not fresh(1)
    with sharing_work():
        with sharing_work():
            first = fresh(1)
        assert fresh(1) is first
    with sharing_work():
        assert fresh(1) is not first


@pytest.mark.parametrize(("one", "other"), [({"t": ["a"]}, {"t": ["b"]}), ([1, 2], [2, 1]), ({1}, {2})])
def test_containers_are_compared_by_their_content(one, other):
    with sharing_work():
        assert fresh(one) is fresh(one.copy())
        assert fresh(one) is not fresh(other)
        assert fresh(option=one) is not fresh(option=other)


def test_the_oldest_result_is_dropped(monkeypatch):
    monkeypatch.setattr(shared_work, "MAX_RESULTS", 2)
    with sharing_work():
        results = [fresh(number) for number in range(3)]
        assert fresh(2) is results[2]
        assert fresh(0) is not results[0]
