"""Changes that everybody makes, proven without a claim: from the data, and the constants in the cell's code."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from zkp_nb.ledger.records import AssertedEntry

if TYPE_CHECKING:
    from tests.notebook.conftest import Notebook

PUBLISH_VALUES = "import zkp_nb\nzkp_nb.set_disclosure(publish='values')\n"
"""For steps whose statement has the value of a single row."""


def sentences(notebook: Notebook, cell: str) -> list[str]:
    """What is proven of the steps that a cell took; nothing where the change is only asserted."""
    notebook.run(cell)
    return [each.partition(", with ")[2] for each in notebook.proven("%zkp_prove out --from sales")]


def assert_said(notebook: Notebook, cell: str, said: list[str]) -> None:
    """Each step of a cell is proven, with such a part in its sentence."""
    found = sentences(notebook, cell)
    assert len(found) == len(said), found
    for sentence, part in zip(found, said, strict=True):
        assert part in sentence


@pytest.mark.parametrize(
    ("cell", "said"),
    [
        (
            "out = sales.groupby(sales.day.dt.month)['price'].mean().reset_index()",
            ["day = the month of day", "price = mean of price rounded to the nearest multiple of 0.00001"],
        ),
        (
            "out = sales.assign(name=sales.day.dt.day_name())",
            ["name = the day of the week", "name replaced: 0 by 'Monday', 1 by 'Tuesday'"],
        ),
        (
            "out = pl.from_pandas(sales).group_by(pl.col('day').dt.weekday())"
            ".agg(pl.col('price').sum().round(2), pl.len())",
            ["day = the day of the week (Monday is 1) of day", "price = sum of price"],
        ),
        (
            "out = sales.assign(spring=sales.day.dt.month.between(3, 5))",
            ["the month of day", "spring = whether"],
        ),
        (
            "out = pl.from_pandas(sales).with_columns(pl.col('price').rolling_mean(3).alias('smooth'))",
            ["smooth = the sum of price of the last 3 rows", "smooth = smooth / 3"],
        ),
        (
            "out = sales.assign(month=sales.day.dt.to_period('M').dt.to_timestamp())",
            ["month = the start of the month of day"],
        ),
        (
            "out = sales.groupby(pd.Grouper(key='day', freq='MS')).price.sum().reset_index()",
            ["day = the start of the month of day", "price = sum of price"],
        ),
        (
            "out = sales.assign(due=sales.day + pd.Timedelta(days=30))",
            ["due = day + timedelta(days=30)"],
        ),
        (
            "out = sales.assign(due=sales.day + pd.to_timedelta(sales['count'], unit='D'))",
            ["due = day + timedelta(seconds=count * 86400)"],
        ),
        ("out = sales.eval('total = price * id')", ["total = price * id"]),
        ("out = sales.copy()\nout.insert(0, 'twice', out.id.mul(2))", ["twice = id * 2"]),
        ("out = sales.assign(price=sales.price.apply(int))", ["price = price rounded down"]),
        # What is taken of a column that the code then changes is taken of what it was.
        (
            PUBLISH_VALUES
            + "out = sales.copy()\nout['price'] = (out['price'] - out['price'].min()) / out['price'].max()",
            ["price = (price - 1.25) / 23.08 rounded to the nearest multiple of 0.0000001"],
        ),
        # A product that has no more digits is what rounding leaves.
        (
            "out = sales.assign(total=(sales.price * sales['count']).round(2))",
            ["total = price * count"],
        ),
        (
            "out = sales.assign(tax=(sales.price * sales.rate).round(2))",
            ["tax = price * rate", "tax = tax rounded to the nearest multiple of 0.01"],
        ),
        ("out = sales.assign(about=sales.price.round(1))", ["`about` = price rounded to the nearest"]),
        (
            "out = sales.assign(third=(sales.price / 3).round(2))",
            ["third = price / 3 rounded to the nearest"],
        ),
        ("out = pd.get_dummies(sales, columns=['state'], drop_first=True)", ["state_TX for TX, none for CA"]),
        ("out = pd.get_dummies(sales, columns=['state', 'grade'])", ["state as flags", "`grade_3.0` for 3"]),
        (
            "out = sales.assign(city=sales.city.str.strip().str.title())",
            ["'kyiv ' by 'Kyiv'"],
        ),
        (
            "out = sales.assign(late=sales.day >= '2024-01-01')",
            ["late = whether day >= '2024-01-01"],
        ),
        (
            "out = sales.assign(band=pd.cut(sales.age, [25, 40, 60], labels=['young', 'old']))",
            [
                "band the bin of age: 'too low' up to 25, young for",
                "'too high' by null and 'too low' by null",
            ],
        ),
        ("out = sales.assign(year=sales.day.dt.year)", ["year = the year of day"]),
        (
            "out = sales.assign(month=sales.day.dt.month, d=sales.day.dt.day)",
            ["month = the month of day", "d = the day of the month of day"],
        ),
        ("out = sales.assign(age=sales.age.fillna(sales.age.median()))", ["nulls replaced by 43.5 in age"]),
        ("out = sales.assign(old=sales.age > 40)", ["old = whether age > 40"]),
        (
            "out = sales.assign(west=sales.state == 'CA')",
            ["west = whether state == 'CA'"],
        ),
        (
            "out = sales.assign(so_far=sales.age.fillna(0).cumsum())",
            ["so_far = age", "nulls replaced by 0", "the sum of so_far of all rows up to this one"],
        ),
        (
            "out = sales.copy()\nout['age'] = out.age.fillna(20)\nout['age'] = out.age.clip(25, 60)\n"
            "out['total'] = (out.price * out['count']).round(2)\nout['dear'] = out.total > 50",
            ["total = price * count", "dear = whether total > 50", "nulls replaced by 20", "age cut off"],
        ),
        (
            "out = sales.copy()\nfor col in ['age', 'grade']:\n    out[col] = out[col].fillna(0)",
            ["nulls replaced by 0 in grade and 0 in age"],
        ),
        (
            "numbers = ['age', 'grade']\nout = sales.copy()\n"
            "out[numbers] = out[numbers].fillna(out[numbers].median())",
            ["nulls replaced by 2 in grade", "nulls replaced by 43.5 in age"],
        ),
        (
            "out = sales.copy()\nfor col in ['price', 'rate']:\n    out[f'{col}_big'] = out[col] > 5",
            ["rate_big = whether rate > 5", "price_big = whether price > 5"],
        ),
        (
            "out = sales.copy()\nfor k in range(1, 3):\n    out[f'price_{k}'] = out.price.shift(k)",
            ["price_2 = price of 2 rows before", "price_1 = price of 1 row before"],
        ),
        (
            "out = sales.dropna(subset=['age']).groupby('state').price.sum().round(2).reset_index()",
            ["", "price = sum of price"],
        ),
        ("out = sales.dropna().assign(grade=lambda d: d.grade.clip(1, 2))", ["", "grade cut off to"]),
        (
            "out = sales.assign(f=sales['count'].apply(lambda x: 1 if x > 3 else 0))",
            ["f = whether count > 3"],
        ),
        (
            "out = sales.assign(f=sales['count'].map(lambda x: 'a' if x > 3 else 'b' if x > 1 else 'c'))",
            ["f the bin of count: c up to 1, b for (1, 3] and a above 3"],
        ),
        (
            "out = sales.assign(f=np.select([sales['count'] > 3, sales['count'] > 1], ['a', 'b'], default='c'))",
            ["f the bin of count: c up to 1, b for (1, 3] and a above 3"],
        ),
        ("out = sales.assign(city=sales.city.apply(lambda x: x.strip()))", ["'kyiv ' by 'kyiv'"]),
        (
            "out = sales.melt('id', ['price', 'count'], var_name='what')",
            [
                "id, the column's name as `what` and its value as `value`, column after column in the same order."
            ],
        ),
        (
            "out = pl.from_pandas(sales).unpivot(['age', 'grade'], index='id').drop_nulls()",
            ["id, the column's name as variable", ""],
        ),
        (
            "out = pd.melt(sales, 'id', ['age', 'grade']).groupby('variable')['value'].max().reset_index()",
            ["id, the column's name as variable", "`value` = max of `value`"],
        ),
        ("out = sales.assign(f=sales['count'] ** 2)", ["f = count * count"]),
        (
            "out = sales.groupby('state')['count'].agg(['count', 'sum']).reset_index()",
            ["count = count of count and `sum` = sum of count"],
        ),
        (
            "out = sales.assign(each=(sales.price / sales['count'] * 60).round(1))",
            ["`each` = price / count * 60 rounded to the nearest multiple of 0.1"],
        ),
        (
            "out = pl.from_pandas(sales).with_columns((pl.col('price') / pl.col('count')).round(2).alias('each'))",
            ["`each` = price / count rounded to the nearest multiple of 0.01"],
        ),
        ("out = sales.assign(dear=sales.price > sales.age)", ["dear = whether price > age"]),
        (
            "out = sales.assign(dear=(sales.price > 5) & (sales.state == 'CA'))",
            ["dear = whether price > 5 and state == 'CA'"],
        ),
        (
            "out = pl.from_pandas(sales).with_columns((pl.col('age') > 2 * pl.col('price')).alias('old'))",
            ["old = whether age > 2 * price, null where one of these is"],
        ),
        (
            "out = sales.assign(kind=np.where(sales['count'] > sales.grade, 'a', 'b'))",
            ["kind = whether count > grade", "kind replaced: True by 'a'"],
        ),
        ("out = sales.assign(missing=sales.age.isna())", ["missing = whether age is null"]),
        (
            "out = sales.assign(week=sales.price.rolling(7).mean().round(2))",
            ["week = the sum of price of the last 7 rows", "week = week / 7 rounded"],
        ),
        (
            "out = sales.assign(total=(sales.price * sales['count']).round(2)).groupby('state').total.sum()"
            ".round(2).reset_index()",
            ["total = price * count", ""],
        ),
        (
            "def dear(d, above=20):\n    d = d[d.price > above].copy()\n"
            "    d['state'] = d.state.str.lower()\n    return d\n"
            "out = sales.pipe(dear, 10)",
            ["", "'CA' by 'ca'"],
        ),
        (
            "out = sales.assign(n=sales.groupby(['state', 'count']).id.transform('size'))",
            ["n = the number of rows over all rows of the same state and count"],
        ),
        (
            "out = sales.assign(all=sales.groupby('state')['price'].transform('sum').round(2))",
            ["`all` = sum of price over all rows of the same state"],
        ),
        (
            "out = pl.from_pandas(sales).with_columns(pl.col('price').max().over('state').alias('top'))",
            ["top = max of price over"],
        ),
        (
            "out = sales.assign(last=sales.groupby('state')['price'].shift(), n=sales.groupby('state').cumcount())",
            ["last = price of the row before, among rows of the same state", "n = the number of rows before"],
        ),
        (
            "out = pl.from_pandas(sales).with_columns(pl.col('count').cum_sum().over('state').alias('so_far'))",
            ["so_far = the sum of count up to this row, among rows of the same state"],
        ),
        ("out = sales.assign(d=sales.day.dt.day_of_week)", ["d = the day of the week (Monday is 0) of day"]),
        (
            "sales['at'] = sales.day + pd.to_timedelta(sales.id * 1000, unit='s')\n"
            "out = sales.assign(late=sales['at'].dt.hour >= 9).drop(columns='at')",
            ["late = the hour of at", "late = whether late >= 9", "the columns id"],
        ),
        (
            "sales['at'] = sales.day + pd.to_timedelta(sales.id * 1000, unit='s')\n"
            "out = sales.assign(wait=sales['at'] - sales.day)",
            ["wait = at - day"],
        ),
        (
            "sales['at'] = sales.day + pd.to_timedelta(sales.id * 90, unit='min')\n"
            "out = sales.assign(hours=(sales['at'] - sales.day).dt.total_seconds() / 3600)",
            ["hours = seconds(at - day)", "hours = hours / 3600 rounded to the nearest multiple of 0.1"],
        ),
        (
            "sales['at'] = sales.day + pd.to_timedelta(sales.id * 90, unit='min')\n"
            "out = sales.assign(days=(sales['at'] - sales.day).dt.days)",
            ["days = seconds(at - day)", "days = days / 86400 rounded down"],
        ),
        (
            "sales['at'] = sales.day + pd.to_timedelta(sales.id * 90, unit='min')\n"
            "out = sales.assign(late=sales['at'] - sales.day > pd.Timedelta('20h'))",
            ["late = whether seconds(at - day) > 72000"],
        ),
        (
            "sales['at'] = (sales.day + pd.to_timedelta(sales.id * 90, unit='min')).dt.tz_localize('UTC')\n"
            "out = sales.assign(hours=sales['at'].diff().dt.total_seconds() / 3600, day=sales['at'].dt.day)",
            [
                "hours = at minus at of 1 row before",
                "hours = seconds(hours)",
                "hours = hours / 3600 rounded",
                "day = the day of the month of at",
            ],
        ),
        (
            "sales['at'] = (sales.day + pd.to_timedelta(sales.id * 90, unit='min')).dt.tz_localize('UTC')\n"
            "out = sales.assign(new=sales.groupby('state')['at'].diff() > pd.Timedelta('27D'))",
            [
                "new = at less that of the row before, among rows of the same state",
                "new = whether seconds(new) > 23",
            ],
        ),
        (
            "sales['at'] = (sales.day + pd.Timedelta('1h')).dt.tz_localize('UTC')\n"
            "out = sales.assign(local=sales['at'].dt.tz_localize(None))",
            [
                "at = day + timedelta(hours=1)",
                "local = at",
                "at as timestamp[us, UTC] instead of timestamp[us]",
            ],
        ),
        (
            PUBLISH_VALUES + "from sklearn.preprocessing import MinMaxScaler\n"
            "out = sales.assign(scaled=MinMaxScaler().fit_transform(sales[['count']]))",
            ["scaled = (count - 1) / 6 rounded"],
        ),
        # Fitted to some rows, and used on others.
        (
            "from sklearn.preprocessing import StandardScaler\n"
            "scaler = StandardScaler().fit(sales[['count', 'rate']].head(7))\n"
            "out = sales.copy()\n"
            "out[['count', 'rate']] = scaler.transform(sales[['count', 'rate']])",
            ["rate = (rate - 0.08) * 50, count = (count - 4) * 0.5, age"],
        ),
        (
            "from sklearn.impute import SimpleImputer\n"
            "mend = SimpleImputer(strategy='median')\n"
            "mend.fit(sales[['age']].head(5))\n"
            "out = sales.assign(age=mend.transform(sales[['age']]))",
            ["nulls replaced by 30.5 in age"],
        ),
        (
            "from sklearn.preprocessing import OrdinalEncoder\n"
            "code = OrdinalEncoder().set_output(transform='pandas')\n"
            "out = code.fit_transform(sales[['state']])",
            ["state = a number for each different state", "the columns state"],
        ),
        (
            "from sklearn.preprocessing import OneHotEncoder\n"
            "code = OneHotEncoder(sparse_output=False).set_output(transform='pandas')\n"
            "out = code.fit_transform(sales[['state']])",
            [
                "state as flags: state_CA for CA, state_NY for NY",
                "the columns state_CA, state_NY and state_TX",
            ],
        ),
        ("out = pd.get_dummies(sales.state)", ["state as flags: CA for CA", "the columns CA, NY and TX"]),
        (
            "out = pd.concat([sales.drop(columns='state'), pd.get_dummies(sales['state'], prefix='in')], axis=1)",
            ["state as flags: in_CA for CA"],
        ),
        (
            "out = sales.assign(age=sales.age.ffill())",
            ["age = age, or where that is null the last one before it"],
        ),
        (
            "out = sales.bfill()",
            ["age = age, or where that is null the next", "grade = grade, or where that"],
        ),
        # What code calculates of groups, and what it makes of their table.
        (
            "out = sales.groupby('state').agg(many=('count', lambda s: (s > 3).sum()), n=('id', 'size')).reset_index()",
            ["whether count > 3", "n = the number of rows"],
        ),
        (
            "out = sales.groupby('state').price.agg(lambda s: s.max() - s.min()).reset_index(name='spread')",
            [
                "spread = max of price and `spread, part 2` = min of price",
                "spread = spread - `spread, part 2`",
            ],
        ),
        (
            "out = sales.groupby('state').agg(cities=('city', 'nunique'), total=('price', 'sum')).reset_index()",
            ["total = sum of price", "", "cities = count of city", "cities of the row that has its key"],
        ),
        (
            "out = sales.groupby('state').apply(lambda d: np.average(d.price, weights=d.id)).reset_index(name='w')",
            ["price * id", "w = sum of", "w = w / `w, part 2` rounded", ""],
        ),
        (
            "out = sales.groupby('state').agg(last=('day', 'max')).reset_index()\n"
            "out['age'] = (pd.Timestamp('2024-06-01') - out['last']).dt.days",
            ["last = max of day", "age = seconds(", "age = age / 86400 rounded down"],
        ),
        (
            "daily = sales.groupby(pd.Grouper(key='day', freq='MS')).price.sum().reset_index()\n"
            "daily['so_far'] = daily.price.cumsum()\nout = daily",
            ["the start of the month", "price = sum of price", "so_far = the sum of price of all rows"],
        ),
        (
            "out = sales.groupby('state').price.sum().sort_values(ascending=False).head(2).reset_index(name='total')",
            ["total = sum of price", "chosen = the rank of total, from the greatest value on", ""],
        ),
        ("out = sales.nlargest(10, 'price')", ["chosen = the rank of price, from the greatest value on", ""]),
        (
            "out = sales.groupby('state').price.quantile(0.9).reset_index(name='p90')",
            ["p90 = 0.9 quantile of price"],
        ),
        (
            "out = sales.pivot_table(index='count', columns='state', values='price', aggfunc='max').reset_index()",
            ["price = max of price", "the sum of price for each state"],
        ),
        (
            "out = pl.from_pandas(sales).group_by('state').agg(pl.col('price').filter(pl.col('count') > 3).sum())",
            ["`price, each` = price where count > 3, else null", "price = sum of `price, each`"],
        ),
        (
            "out = sales.pipe(lambda d: d[d.price > 5]).pipe(lambda d: d.assign(twice=d.id * 2)).head(40)",
            ["", "twice = id * 2", ""],
        ),
        # Weeks are called by their Sundays where pandas puts times together.
        (
            "out = sales.set_index('day').resample('W').price.sum().reset_index()",
            ["day = the start of the week", "day + timedelta(days=6)", "price = sum of price"],
        ),
        (
            "out = pl.from_pandas(sales).with_columns(pl.col('day').dt.truncate('1w'))",
            ["day = the start of the week (a Monday) of day"],
        ),
        (
            "out = sales.assign(week=sales.day.dt.isocalendar().week)",
            [
                "the start of the week",
                "timedelta(days=3)",
                "the day of the year of week",
                "week + 6",
                "week / 7",
            ],
        ),
        (
            "out = sales.assign(before=sales.groupby('state').price.shift(3))",
            [
                "`before, place` = the number of rows before",
                "whose `before, place` is 3 less",
                "the columns id",
            ],
        ),
        (
            "out = sales.assign(m=sales.groupby('state').price.transform(lambda s: s.rolling(3).mean()))",
            [
                "`m, place` =",
                "`m, total` =",
                "`m, before` =",
                "m = `m, total` - `m, before` where",
                "m = m / 3",
                "",
            ],
        ),
        (
            "out = sales.assign(m=sales.price.expanding().mean())",
            ["m = the sum of price", "`m, part 2` = 1", "`m, part 2` = the sum", "m = m / `m, part 2`", ""],
        ),
        (
            "out = sales.assign(top=sales.state.where(sales.state.isin(sales.state.value_counts().head(1).index)))",
            ["top = state where state in ["],
        ),
        # What looks at other rows is mostly made of sorted ones.
        (
            "out = sales.sort_values('price', ascending=False).assign(age=lambda d: d.age.ffill())",
            ["", "age = age, or where that is null the last one before it"],
        ),
        (
            "out = sales[sales.price > 5].sort_values('rate')\nout['count'] = out.groupby('state')['count'].cumsum()",
            ["", "count = the sum of count up to this row, among rows of the same state"],
        ),
        (
            "out = sales.assign(age=sales.groupby('state').age.ffill())",
            ["age = age, or where that is null the last one before it, among rows of the same state"],
        ),
        (
            "out = sales.assign(age=sales.groupby('state').age.transform(lambda s: s.bfill().ffill()))",
            [
                "null the next one after it, among rows of the same state",
                "null the last one before it, among",
            ],
        ),
        (
            "out = pl.from_pandas(sales).with_columns(pl.col('age').fill_null(strategy='forward').over('state'))",
            ["age = age, or where that is null the last one before it, among rows of the same state"],
        ),
        (
            "out = sales.assign(share=(sales['count'] / sales.groupby('state')['count'].transform('sum')).round(3))",
            ["share = sum of count over all rows of the same state", "share = count / share rounded"],
        ),
        # A mean has as many digits as what is made of it, or more where these do not suffice.
        (
            "out = sales.assign(gap=sales.age - sales.groupby('state').age.transform('mean'))",
            ["gap = mean of age rounded to the nearest multiple of 0.00001 (ties", "gap = age - gap"],
        ),
        (
            "out = sales.assign(level=sales.price / sales.groupby('state').price.transform('mean'))",
            ["level = mean of price over", "level = price / level rounded"],
        ),
        (
            "out = sales.assign(oldest=sales.age >= sales.groupby('state').age.transform('max'))",
            ["oldest = max of age over all rows of the same state", "oldest = whether age >= oldest"],
        ),
        (
            "out = sales.assign(extra=sales.price / sales['count'] - 1)",
            ["extra = price / count rounded", "extra = extra - 1"],
        ),
        (
            "out = sales.assign(growth=sales.price.pct_change() * 100)",
            [
                "growth = price of 1 row before",
                "growth = price / growth rounded",
                "growth = growth - 1",
                "growth = growth * 100",
                "growth = growth rounded",
            ],
        ),
        # A column that is replaced, or a second part, needs another name in between.
        (
            "out = sales.assign(price=sales.price / sales.groupby('state').price.transform('sum'))",
            [
                "`price, part 2` = sum of price over",
                "price = price / `price, part 2` rounded",
                "the columns id, price",
            ],
        ),
        (
            "out = sales.assign(at=(sales.price - sales.groupby('state').price.transform('min'))"
            " / sales.groupby('state').price.transform('max'))",
            [
                "at = min of price",
                "at = price - at",
                "`at, part 2` = max of price",
                "at = at / `at, part 2`",
                "the col",
            ],
        ),
        (
            "out = sales.groupby('state').grade.nunique().reset_index(name='grades')",
            ["", "", "grades = count of grade"],
        ),
        (
            "out = sales.groupby('state', as_index=False).agg(n=('count', 'nunique'))",
            ["", "n = count of count"],
        ),
        (
            "out = sales.set_index('day').resample('D')['count'].sum().reset_index()",
            ["count = sum of count, and possibly rows of 0 for any other day"],
        ),
        (
            "out = sales.groupby('state').price.first().reset_index()",
            ["`place in group` = the number of rows before, among rows of the same state", ""],
        ),
        (
            "out = sales.groupby('state').tail(1)",
            ["`next in group` = state of the row after, among rows of the same state", ""],
        ),
        ("out = sales.assign(side=np.sqrt(sales.price))", ["side = the square root of price rounded"]),
        (
            "out = sales.assign(z=(sales.price - sales.groupby('state').price.transform('mean'))"
            " / sales.groupby('state').price.transform('std'))",
            [
                "z = mean of price",
                "z = price - z",
                "`z, part 2` = sample variance of price",
                "`z, part 2` = the square root of `z, part 2`",
                "z = z / `z, part 2`",
                "the columns id",
            ],
        ),
        (
            "out = sales[sales.price > 5].groupby('state')['count'].agg(['mean', 'std']).reset_index()",
            ["", "std = sample variance of count rounded", "std = the square root of std rounded"],
        ),
        (
            "out = sales.assign(id=sales.id.clip(upper=sales.id.quantile(0.95)))",
            ["id cut off to at most 56.05"],
        ),
        (
            "out = sales.assign(month=sales.day.dt.strftime('%b'), state=pd.factorize(sales.state)[0])",
            [
                "month = the month of day",
                "month replaced: 1 by 'Jan'",
                "state = a number for each different state",
            ],
        ),
        (
            "out = sales.assign(n=sales.groupby(['state', 'count']).ngroup())",
            ["n = a number for each different state and count"],
        ),
        (
            "out = pl.from_pandas(sales).with_columns(city=pl.col('city').cast(pl.Categorical).to_physical())",
            ["city = a number for each different city"],
        ),
        (
            "out = sales[sales.day < '2023-06-01'].assign(month=lambda d: d.day.dt.strftime('%Y'))",
            ["", "month = the year of day", "month replaced: 2023 by '2023'"],
        ),
        (
            "out = sales.assign(part=sales.groupby('state').price.transform(lambda s: s / s.sum()))",
            ["part = sum of price over all rows of the same state", "part = price / part"],
        ),
        (
            "out = sales[sales.rate > sales.groupby('state').rate.transform('mean')]",
            ["chosen = mean of rate", "chosen = whether rate > chosen", ""],
        ),
        (
            "out = sales[sales.day.dt.month == 3]",
            ["chosen = the month of day", "chosen = whether chosen == 3", ""],
        ),
        # The table of groups is in no variable, or in one that is not committed.
        (
            "out = sales.merge(sales.groupby('state', as_index=False).rate.mean().rename(columns={'rate': 'm'}))",
            ["m = mean of rate", "m of the row that has its key"],
        ),
        (
            "means = sales[sales.price > 5].groupby('state')[['rate']].mean().reset_index()\n"
            "out = sales.merge(means, on='state', suffixes=('', '_mean'))",
            ["", "rate = mean of rate rounded", "rate_mean = rate of the row"],
        ),
        (
            "out = sales.merge(sales.groupby('state').size().reset_index(name='n'), on='state')"
            ".assign(part=lambda d: d['count'] / d.n)",
            ["n = the number of rows", "n of the row that has its key", "part = count / n"],
        ),
        (
            "out = sales.assign(place=sales.groupby('state').cumcount() + 1)",
            ["place = the number of rows before, among rows of the same state", "place = place + 1"],
        ),
        (
            "out = sales.assign(place=sales.groupby('state').price.rank(method='first').astype(int))",
            ["place = the rank of price among rows of the same state, from the least value on"],
        ),
        (
            "out = sales.assign(place=sales.age.rank(ascending=False) // 1)",
            [
                "place = the rank of age, from the greatest value on; equal values have the mean",
                "rounded down",
            ],
        ),
        (
            "out = pl.from_pandas(sales).with_columns(pl.col('price').rank('dense').alias('place'))",
            ["place = the rank of price, from the least value on; equal values have one rank"],
        ),
        (
            "out = sales.assign(best=sales.price.rank(ascending=False) <= 10)",
            ["best = the rank of price, from the greatest", "best = whether best <= 10"],
        ),
        ("out = sales.assign(middle=sales.price.median())", ["middle = 12.165"]),
        ("out = sales.assign(price=round(sales.price.mean(), 1))", ["price = 12.2"]),
        (
            PUBLISH_VALUES
            + "out = sales.assign(third=sales.id / 3, spread=sales.price.max() - sales.price.min())",
            ["third = id / 3 rounded", "spread = 21.83"],
        ),
        (
            PUBLISH_VALUES
            + "out = sales.assign(price=np.where(sales.id > 9, sales.price.max(), sales.price))",
            ["price = 23.08 where id > 9, else price"],
        ),
        (
            "sales['old'] = sales.age > 40\nout = sales.assign(n=sales.old.astype(int))",
            ["n = old * 1"],
        ),
        (
            "out = sales.replace('CA', 'California')",
            ["state replaced: 'CA' by 'California', other values kept"],
        ),
        (
            "out = pl.from_pandas(sales).select('id', dear=pl.col('price') > 5)",
            ["dear = whether price > 5", "the columns id and dear"],
        ),
        (
            "out = pl.from_pandas(sales).with_columns(pl.col('city').str.strip_chars().str.to_lowercase())",
            ["' Lviv' by 'lviv'"],
        ),
    ],
)
def test_a_change_is_proven(sales: Notebook, cell: str, said: list[str]) -> None:
    assert_said(sales, cell, said)


@pytest.mark.parametrize(
    "cell",
    [
        "out = sales.assign(total=(sales.price * sales['count']).round(2))\nout.loc[7, 'total'] += 0.01",
        "out = sales.assign(about=sales.price.round(1))\nout.loc[7, 'about'] += 0.1",
        "out = pd.get_dummies(sales, columns=['state'], drop_first=True)\nout.loc[[3, 4], 'state_NY'] = True",
        "out = sales.assign(city=sales.city.str.strip())\nout.loc[7, 'city'] = 'Odesa'",
        "out = sales.assign(late=sales.day >= '2024-01-01')\nout.loc[59, 'late'] = False",
        "out = sales.assign(age=sales.age.fillna(sales.age.median()))\nout.loc[3, 'age'] = 45",
        "out = sales.assign(old=sales.age > 40)\nout.loc[3, 'old'] = True",
        "out = sales.assign(n=sales.groupby('state').id.transform('sum'))\nout.loc[7, 'n'] += 1",
        "out = sales.assign(age=sales.age.ffill())\nout.loc[3, 'age'] += 1",
        "out = sales.melt('id', ['price', 'count'])\nout.loc[7, 'value'] += 1",
        "out = sales.assign(place=sales.price.rank())\nout.loc[3, 'place'] += 1",
        "out = sales.assign(a=sales.age - sales.groupby('state').age.transform('mean'))\nout.loc[7, 'a'] += 0.001",
        "out = sales.groupby('state').price.std().reset_index()\nout.loc[1, 'price'] += 0.001",
        "out = sales.assign(growth=sales.price.pct_change())\nout.loc[7, 'growth'] += 0.001",
        "out = sales.groupby('state').grade.nunique().reset_index()\nout.loc[1, 'grade'] = 3",
        "out = sales.assign(n=pd.factorize(sales.state)[0])\nout.loc[7, 'n'] = 2",
        "out = sales.groupby('state').price.quantile(0.9).reset_index()\nout.loc[1, 'price'] += 0.01",
        "out = sales.groupby('state').agg(n=('count', lambda s: (s > 3).sum())).reset_index()\nout.loc[1, 'n'] += 1",
        "out = sales.assign(b=sales.groupby('state').price.shift(3))\nout.loc[50, 'b'] += 0.01",
        # Rounding the means of groups does not round away what was added to other values.
        "out = sales.assign(age=sales.age.fillna(sales.groupby('state').age.transform('mean')))"
        "\nout.loc[4, 'age'] += 1e-9",
        "out = sales.merge(sales.groupby('state').id.sum().reset_index(name='n'), on='state')\nout.loc[7, 'n'] += 1",
        # Rounding a new column does not round away what was added to another.
        "out = sales.assign(third=sales['count'] / 3, price=sales.price + np.sin(sales.price) / 1e5)",
        # Numbers and a word are texts together.
        "out = sales.assign(many=np.where(sales['count'] > 3, sales['count'], 'few'))",
        # What stands in no code and in few rows is told to nobody.
        "out = pd.get_dummies(sales[sales.price < 3], columns=['state'], drop_first=True)",
        "sales.loc[5, 'city'] = 'X '\nout = sales.assign(city=sales.city.str.strip())",
    ],
)
def test_another_change_is_only_asserted(sales: Notebook, cell: str) -> None:
    assert sentences(sales, cell) == []


def test_a_committed_frame_may_be_scaled_in_place(sales: Notebook) -> None:
    sales.run("sales['price'] = sales['price'] / sales['price'].sum()")
    sentence = sales.run("%zkp_prove sales").sentence
    assert "price = price / 729.9 rounded to the nearest multiple of 0.00000001" in sentence


@pytest.mark.parametrize(
    ("cell", "why"),
    [
        ("out = sales.assign(total=sales.price * np.log(sales.price))", "Floats with no last digit"),
        (
            "out = sales.assign(age=np.log(sales.age))",
            "Floats with no last digit, as in 'age'",
        ),
        ("out = sales.assign(last=sales.age.rolling(3).sum())", "Column 'age' has nulls"),
        (
            "out = sales.assign(n=sales.groupby('state').cumcount(), week=sales.groupby('state').price.shift(-7))",
            "Within groups, only a shift by one row can be proven, and 'week' is shifted by 7.",
        ),
        ("out = pl.from_pandas(sales).group_by('grade').len()", "before: drop_nulls('grade')."),
        (
            "out = pl.from_pandas(sales).select(pl.col('price').sum())",
            "If its one row holds totals, prove them",
        ),
        ("out = pl.from_pandas(sales).select(pl.col('id').sum(), pl.len())", "If its one row holds totals"),
        (
            "out = sales.assign(day=sales.day.dt.days_in_month)",
            "No statement of the catalogue was found to hold between the frames.",
        ),
    ],
)
def test_what_would_help_is_said(sales: Notebook, cell: str, why: str) -> None:
    sales.run(cell)
    entry = sales.run("%zkp_prove out --from sales").file.entry
    assert isinstance(entry, AssertedEntry)
    assert why in entry.reason


@pytest.mark.parametrize(
    ("cell", "complete"),
    [
        ("out = sales.dropna(subset=['age'])", "age is not null"),
        ("out = sales[sales.age.notna()]", "age is not null"),
        ("out = sales.dropna()", "none of age and grade is null"),
    ],
)
def test_the_columns_that_code_names_are_those_without_nulls(
    sales: Notebook, cell: str, complete: str
) -> None:
    sales.run(cell)
    sentence = sales.run("out.zkp.prove()").sentence
    assert sentence == f"`out` is exactly the rows of `sales` in which {complete}, in any order."


@pytest.mark.parametrize(
    ("change", "said"),
    [
        ("assign(sold=ordered.paid)", "sold = paid"),
        ("rename(columns={'paid': 'sold'})", "sold = paid"),
        ("[['id', 'sent']].rename(columns={'sent': 'sold'})", "sold = sent"),
    ],
)
def test_of_columns_that_hold_the_same_that_which_the_code_names(
    sales: Notebook, change: str, said: str
) -> None:
    sales.run("ordered = sales[['id']].assign(wanted=sales.id % 7, paid=sales.id % 7, sent=sales.id % 7)")
    sales.run(f"ordered.zkp.commit(); out = ordered{'' if change[0] == '[' else '.'}{change}")
    assert said in sales.run("out.zkp.prove()").sentence
