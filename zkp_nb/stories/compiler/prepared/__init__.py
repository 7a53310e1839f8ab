"""Takes the value of a row-level step that cannot be compiled from a plain run, as a further source.

    visits = pd.read_csv("visits.csv")
    visits["risk"] = model.predict(visits[["age"]])     # no translation
    visits.groupby("ward").risk.mean()

The first run of the compiler loses the last line. A second run, the *survey*, lists the *cut points*: each expression
and each variable whose value is unknown, here the call of `predict`. A plain run of the notebook saves its values at
those points. In all later runs, `cutting` replaces an unknown value by a stand-in for the saved one. The predictions
become a source with one column, which is joined to the rows of `visits` by position. A plan that does not use the
column has no such join, so `ward` and `age` stay tied to the file.

Only an author's method has prepared data, since it is never run on other files. A wrong guess here cannot publish a
wrong figure, because every result is then compared with a plain run.
"""
