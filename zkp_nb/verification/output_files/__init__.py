"""What the files of a method hold, as a function of the published values. No data library is used."""
