"""The functions of the user's modules are translated from their source, and those of libraries are not."""

from zkp_nb.frontends.python.own_modules import is_own_file


def test_a_package_that_pip_put_beside_the_users_module_is_a_library(tmp_path):
    (tmp_path / "tables").mkdir()
    (tmp_path / "tables-1.0.dist-info").mkdir()
    (tmp_path / "tables-1.0.dist-info" / "RECORD").write_text("tables/__init__.py,,\n")
    library, own = tmp_path / "tables" / "__init__.py", tmp_path / "helpers.py"
    library.touch()
    own.touch()
    assert not is_own_file(str(library))
    assert is_own_file(str(own))
