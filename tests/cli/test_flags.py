"""Advice about reading a file names flags that the commands have."""

from dataclasses import fields

import click

from zkp_nb.cli.reading import file_options
from zkp_nb.table import DataFile


def test_advice_names_the_flag_of_each_option():
    command = click.command("read")(file_options(lambda reading: None))
    flags = {option.name.removeprefix("read_"): option.opts[0] for option in command.params}
    file = DataFile("sales.csv", flag_prefix="")
    options = {option.name for option in fields(file)} - {"path", "flag_prefix", "table"}
    assert {name: file.option(name, "x").removesuffix(" x") for name in options} == flags
