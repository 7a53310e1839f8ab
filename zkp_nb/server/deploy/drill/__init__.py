"""The recovery drill: a local cluster is backed up to a local S3 server, destroyed, and restored."""
