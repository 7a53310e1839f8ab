"""The files that a script reads and writes during compilation. Readers give sources, and writers give outputs."""
