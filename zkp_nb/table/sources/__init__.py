"""Where the files of a table are: on disk, in an object store, or in a Delta or Iceberg table."""
