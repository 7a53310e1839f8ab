"""What test_changed_plans.py shares with other tests."""

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Column, Literal, call, rewrite

GRAMMAR = {
    "cell": [
        "{rows}.groupby({keys}).{number}.{statistic}(){finish}",
        "{rows}.groupby({keys}).{number}.{statistic}(){finish}",
        "{rows}.groupby({keys}).size()",
        "{rows}.groupby({keys}, dropna=False).{number}.agg(['count', 'mean', 'max'])",
        "{rows}.groupby('desk').{number}.sum().nlargest(2)",
        "{rows}.groupby('sex').{number}.{statistic}().rename({{'F': 'Women', 'M': 'Men'}})",
        "{rows}.groupby('desk').{number}.{statistic}().reindex(['sport', 'city'])",
        "{rows}.groupby('desk').{number}.mean().idxmax()",
        "{rows}.groupby('desk').size().loc[lambda sizes: sizes >= 15]",
        "{rows}.groupby('desk').size().mean()",
        "{rows}.groupby(['desk', 'sex']).{number}.{statistic}().unstack()",
        "{rows}.groupby('sex').{label}.value_counts(normalize=True)",
        "{rows}.{label}.value_counts(normalize={truth}){finish}",
        "{rows}.{number}.describe()",
        "{rows}[['age', 'pay', 'bonus']].{whole}",
        "{rows}.{number}.hist(bins=4)",
        "{rows}.pivot_table(index='{label}', columns='sex', values='{number}')",
        "{rows}.merge(desks, on='desk', how='{how}').groupby('floor').{number}.{statistic}()",
        "rows = {rows}\npd.crosstab(rows.sex, rows.{label}, {crosstab})",
        "rows = {rows}\nrows.groupby(pd.cut(rows.age, [19, 35, 70]), observed={truth}).{number}.{statistic}()",
        "rows = {rows}\nrows[rows.ill == 1].groupby('desk').size() / rows.groupby('desk').size()",
        "rows = {rows}\nprint(f'{{(rows.{number} > 40).mean():.1%}} and {{rows.{number}.{statistic}():.1f}}')",
        "rows = {rows}\n1 - rows[rows.sex == 'F'].{number}.mean() / rows[rows.sex == 'M'].{number}.mean()",
        "{rows}.groupby('desk').{number}.mean().cumsum()",
        "rows = {rows}\n(rows.bonus.astype('Float64') > 300).groupby(rows.sex).sum()",
        "rows = {rows}\n{any_column}.any(axis=1).{tally}()",
        "rows = {rows}\nrows[~{any_column}.any(axis=1)].{number}.{statistic}()",
        "staff.merge(former, on='age', how='{how}').drop_duplicates('age', keep='{end}').pay_{side}.mean()",
    ],
    "rows": [
        "staff",
        "staff",
        "staff[staff.age > 25]",
        "staff[staff.grade != 'senior']",
        "staff[staff.desk.isin(['city', 'sport'])]",
        "staff[staff.pay < staff.pay.quantile(0.9)]",
        "staff.dropna(subset=['bonus'])",
        "staff.drop_duplicates(['age', 'sex'])",
        "staff.nlargest(90, 'pay')",
        "staff.fillna({{'bonus': staff.bonus.median()}})",
        "pd.concat({files}).drop_duplicates()",
        "pd.concat({files}).drop_duplicates('id', keep='{end}')",
    ],
    "any_column": [
        "rows.isna()",
        "rows.drop(columns='bonus').isna()",
        "(rows == 'senior')",
        "(rows[['age', 'pay', 'bonus']] < 25)",
    ],
    "files": ["[staff, former]", "[former, staff]"],
    "end": ["first", "last"],
    "side": ["x", "y"],
    "tally": ["sum", "mean"],
    "keys": ["'sex'", "'desk'", "'grade'", "['sex', 'grade']"],
    "label": ["desk", "grade"],
    "number": ["pay", "age", "bonus"],
    "statistic": ["mean", "median", "sum", "max", "std", "count", "nunique"],
    "whole": ["mean()", "isna().sum()", "corr()"],
    "finish": ["", "", ".round(1)", ".mul(100)", ".div(1000).round(2)", ".reset_index()", ".sort_values()"],
    "crosstab": ["margins=True", "normalize='index'", "normalize=True", "margins=False"],
    "truth": ["True", "False"],
    "how": ["inner", "left"],
}
ALIKE = [
    ("=", "!=", "<", "<=", ">", ">=", "not_distinct"),
    ("+", "-", "*", "/", "coalesce", "least", "greatest"),
    ("and", "or"),
    ("round", "round_even"),
    ("sqrt", "abs", "neg", "trunc"),
    ("count", "sum", "avg", "min", "max", "var_samp", "var_pop"),
    ("row_number", "rank"),
    ("inner", "left", "right", "full"),
]
LABELS = ["F", "M", "Men", "Women", "city", "sport", "senior", "mean", "max", "age", "pay", "(19, 35]"]


def number(value):
    return Literal(type="number", value=str(value))


def another(name, draw):
    others = [other for names in ALIKE if name in names for other in names if other != name]
    return draw.choice(others) if others else name


def changed_expr(expr, names, draw):
    """One constant, label, function or column is another."""
    if isinstance(expr, Literal) and expr.type == "number":
        return number(draw.choice([0, 1, 2, 10, 100, int(float(expr.value)) + 1]))
    if isinstance(expr, Literal):
        flipped = expr.model_copy(update={"value": "false" if expr.value == "true" else "true"})
        others = {"bool": flipped, "string": Literal(type="string", value=draw.choice(LABELS))}
        return others.get(expr.type, number(0))
    if isinstance(expr, Column):
        wrapped = [call("*", expr, number(10)), call("coalesce", expr, number(0)), call("neg", expr), NULL]
        return draw.choice([*wrapped, *(Column(name=draw.choice(names)) for _ in range(4))])
    if draw.random() < 0.3 or not expr.args:
        return draw.choice([call(another(expr.function, draw), *expr.args), *expr.args[:1]])
    place = draw.randrange(len(expr.args))
    args = list(expr.args)
    args[place] = changed_expr(args[place], names, draw)
    return call(expr.function, *args)


def changed_rows(operator, names, draw):
    """The same columns, with fewer rows, repeated rows or a typed one."""
    column = Column(name=draw.choice(names))
    same = op.Project(
        input=operator, columns=tuple(op.Named(name=name, expr=Column(name=name)) for name in names)
    )
    first = op.Sort(input=same, keys=(op.SortKey(expr=column),), limit=draw.choice([1, 2, 50]))
    values = (op.Named(name=name, expr=draw.choice([NULL, NULL, number(0)])) for name in names)
    typed = op.Project(input=op.Aggregate(input=op.Scan(table="staff")), columns=tuple(values))
    tests = [
        call("not", call("is_null", column)),
        call("!=", column, Literal(type="string", value=draw.choice(LABELS))),
        call(">", column, number(30)),
    ]
    filters = [op.Filter(input=same, predicate=test) for test in tests]
    return draw.choice([first, *filters, *(op.Union(inputs=(same, rows)) for rows in (same, first, typed))])


def changed_operator(operator, names_of, draw):
    names = [name for source in op.inputs_of(operator) for name in names_of[source]]
    exprs = op.expressions_of(operator)
    formulas = [expr for expr in exprs if not isinstance(expr, Column)] * 3 + exprs
    roll = draw.random()
    if roll < 0.2 or not (exprs and names):
        return changed_rows(operator, names_of[operator], draw) if names_of[operator] else operator
    if roll < 0.5:
        match operator:
            case op.Filter():
                return operator.input
            case op.Join():
                return operator.model_copy(update={"how": another(operator.how, draw)})
            case op.Union():
                return operator.model_copy(update={"inputs": operator.inputs[::-1]})
            case op.Sort(keys=(first, *others)):
                turned = (first.model_copy(update={"descending": not first.descending}), *others)
                return operator.model_copy(
                    update=draw.choice([{"keys": turned}, {"limit": 1}, {"offset": 1}])
                )
            case op.Aggregate(measures=(_, *_)) | op.Window():
                measure = draw.choice(operator.measures)
                options = [{"function": another(measure.function, draw)}, {"distinct": not measure.distinct}]
                options += [{"fraction": "0.6"}] * bool(measure.fraction)
                options += [{"order": measure.order[::-1]}] * (len(measure.order) > 1)
                changed = measure.model_copy(update=draw.choice(options))
                measures = tuple(changed if own is measure else own for own in operator.measures)
                return operator.model_copy(update={"measures": measures})
    chosen = draw.choice(formulas)
    replacement = changed_expr(chosen, names, draw)
    return op.map_expressions(operator, lambda expr: replacement if expr is chosen else expr)


def changed_template(template, schemas, draw):
    if draw.random() < 0.05:  # Two columns exchange their headings, or one gets a heading of the author's.
        first, second = (draw.choice(template.plan.columns) for _ in range(2))
        names = (
            {first.name: second.name, second.name: first.name} if first != second else {first.name: "raise"}
        )
        columns = (
            own.model_copy(update={"name": names.get(own.name, own.name)}) for own in template.plan.columns
        )
        return template.model_copy(
            update={"plan": template.plan.model_copy(update={"columns": tuple(columns)})}
        )
    names_of = {}
    for plan in template.plans:
        names_of |= op.names_by_operator(plan, schemas)
    operator = draw.choice(list(names_of))
    replacement = changed_operator(operator, names_of, draw)
    if operator in template.plans and not isinstance(replacement, op.Project):
        return template
    return rewrite(template, lambda node: replacement if node == operator else node)


def only(story, cell):
    notebook = story.method.notebook
    shown = notebook.cells[0].model_copy(update={"results": (story.results[cell],)})
    return notebook.model_copy(update={"cells": (shown,)})
