"""The graph of a shared ledger says who has made each step."""

from contextlib import closing

import pandas as pd
import pytest

from tests.notebook.graph_words_helpers import rows
from tests.server.conftest import serving, token
from zkp_nb.proving import claims
from zkp_nb.proving.project import Project
from zkp_nb.server import create_app
from zkp_nb.views.graph import graph_of
from zkp_nb.views.graphview import graph_json


@pytest.mark.slow("server")
def test_a_teammates_steps_have_their_name(settings, tmp_path):
    people = pd.DataFrame({"age": range(40)})
    with (
        serving(create_app(settings())) as url,
        closing(Project.connect(url, token(sub="ann"), folder=tmp_path / "ann")) as ann,
        closing(Project.connect(url, token(sub="ben"), folder=tmp_path / "ben")) as ben,
    ):
        source = ann.commit(people, "people")
        ann.prove(people[people.age > 17], [claims.filter("age > 17")], name="adults", parents=source)
        ben.commit(pd.DataFrame({"rate": range(12)}), "rates")
        for project, authors in ((ben, ["ann", "ann", ""]), (ann, ["", "", "ben"])):
            shown = rows(graph_json(graph_of(project, whole=True)))
            assert [row.partition(" by ")[2].partition(":")[0] for row in shown] == authors
