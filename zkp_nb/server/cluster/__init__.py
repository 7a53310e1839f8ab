"""State shared by the nodes of a cluster: tables in PostgreSQL; membership and the last checkpoint in etcd.

`postgres` provides transactions, `log` the log store, `coordination` the etcd client, `mark` the highest
signed checkpoint in etcd, and `members` the list of nodes. The rules for the log, jobs and keys are the same
as on a single node.
"""
