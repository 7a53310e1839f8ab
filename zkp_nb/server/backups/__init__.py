"""Scheduled backups, their verification, and restores: pgBackRest for a cluster, snapshots for a single node."""
