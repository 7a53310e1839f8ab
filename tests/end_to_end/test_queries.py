"""A plan is proven here and on a server, whose upload must carry witness columns of any field elements."""

from __future__ import annotations

import pandas as pd

import zkp_nb as zkp


def test_a_join_on_strings(project):
    people = pd.DataFrame({"name": ["a", "b", "c"], "age": [17, 40, 65]})
    visits = pd.DataFrame({"who": ["b", "b", "d"]})
    parents = [project.commit(people, "people"), project.commit(visits, "visits")]
    claim = zkp.query("SELECT name FROM people WHERE name NOT IN (SELECT who FROM visits)")
    receipt = project.prove(pd.DataFrame({"name": ["c", "a"]}), [claim], parents=parents)
    assert receipt.exact
    assert zkp.verify(receipt.to_bytes()).ok
