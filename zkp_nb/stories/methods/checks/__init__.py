"""The checks of an assembled method: the rehearsal, the self-check, the privacy review and the size of its setup."""
