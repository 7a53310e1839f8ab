"""A project: the vault, the ledger and the committed tables of one folder."""

from zkp_nb.proving.project.folders import is_project, project_folder
from zkp_nb.proving.project.history import LogLine
from zkp_nb.proving.project.project import Project
from zkp_nb.proving.project.recorder import PROVER

__all__ = ["PROVER", "LogLine", "Project", "is_project", "project_folder"]
