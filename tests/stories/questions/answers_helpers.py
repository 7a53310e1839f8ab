"""What test_answers.py shares with other tests."""

from zkp_nb import cli


def run(capsys, *arguments):
    code = cli.run([*map(str, arguments)])
    return code, " ".join("".join(capsys.readouterr()).split())
