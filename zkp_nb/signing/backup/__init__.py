"""One encrypted file with a user's keys and project (docs/specification/key-backups.md).

A *member* is a file's name in the backup, such as `keys/signing.key` or `project/vault.sqlite`.
"""
