from contextlib import closing
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.notebook.conftest import notebook  # noqa: F401
from zkp_nb import Project
from zkp_nb.formats.methods.document import Method
from zkp_nb.ledger.keys import create_key
from zkp_nb.stories.custody.driver import HandoverOptions, hand_over
from zkp_nb.table.files import data_file

STAFF = "id,team,pay,hired,seen,on_leave,remote\n" + "".join(
    f"{100 + row},{['a', 'b', ''][row % 3]},{'' if row == 4 else 2000.5 + row * 37 % 11},"
    f"{'' if row == 5 else f'{2018 + row % 3}-03-{10 + row}'},2024-01-0{1 + row % 5} 08:30:00,"
    f"{row % 4 == 0},{['true', 'false', ''][row % 3]}\n"
    for row in range(12)
)


class Signed(NamedTuple):
    file: Path
    key: str
    id: str


def sign(file, text=None, method=None):
    """Hands a file over as a new custodian, whose key nobody else has."""
    file.parent.mkdir(exist_ok=True)
    if text:
        file.write_text(text, "utf-8")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("ZKP_NB_DATA", str(file.parent / "custodian"))
        key = create_key("hr@example.org")
        with closing(Project(file.parent / "custodian" / "project")) as project:
            outcome = hand_over(
                project,
                [(data_file(file), None)],
                method and Method.read(method),
                HandoverOptions(on_findings="publish"),
            )
            return Signed(file, key, outcome.of_single_file().dataset.id)


@pytest.fixture(scope="session")
def staff(tmp_path_factory):
    return sign(tmp_path_factory.mktemp("signed") / "staff.csv", STAFF)


@pytest.fixture(scope="session")
def impostor(tmp_path_factory):
    """Another table of the same name, signed by another key of the same name."""
    return sign(tmp_path_factory.mktemp("impostor") / "staff.csv", STAFF.replace("2000.5", "1000.5"))
