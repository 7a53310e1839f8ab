"""Proving jobs: their queue in a database, and the workers of a node."""

from __future__ import annotations

from zkp_nb.server.jobs.model import Job, JobEvent, JobRequest, State
from zkp_nb.server.jobs.store import SqlJobs
from zkp_nb.server.jobs.worker import Workers

__all__ = ["Job", "JobEvent", "JobRequest", "SqlJobs", "State", "Workers"]
