"""Operations: named steps, such as `slice`, that are proven as plans."""
