"""Finds the author's numbers: the typed or public numbers and rows that enter the columns of a plan.

    staff.pay.mean() / 1000             # a unit, which is not the author's number
    staff[staff.age > 40].pay.mean()    # nor is a threshold, or a rounding
    staff.pay.clip(50600).mean()        # 50600 is
    pd.concat([staff, extra]).size      # and so are typed rows
    staff.loc[0:59, "team"] = "west"    # and values that are written over rows by position (`overwritten`)

`values` says what a constant does in an expression, `formulas` recognises those of libraries, and `plans` follows the
others through the operators. A plan can also build any number from the data alone, which no such analysis sees.
So only a result's line decides on its tick.
docs/specification/result-lines.md has the rules.
"""
