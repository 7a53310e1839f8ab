"""What test_unlike_dummy.py shares with other tests."""

from tests.stories.compiler.conftest import DUMMY
from zkp_nb.frontends.python.script import Script
from zkp_nb.stories.methods.making.scripts import make_method


def method_of(job, name, code, dummy=DUMMY):
    dummy.to_csv("staff.csv", index=False)
    (job.folder / name).write_text(code)
    arguments = ("staff.csv",) if name.endswith(".sql") else ()
    return make_method(Script(name, job.folder, arguments), check=False).method
