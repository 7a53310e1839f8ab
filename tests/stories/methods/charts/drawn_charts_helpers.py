"""What test_drawn_charts.py shares with other tests."""

MEANS = "t = df.groupby('team')[['pay', 'grade']].mean()\n"
MAIN_KINDS = [
    "pd.crosstab(df.team, df.sex).plot.barh(stacked=True, title='Teams')",
    "df.groupby('day').pay.sum().plot.area()",
    "sns.countplot(df, x='site', hue='union', stat='percent')\nplt.legend(['one', 'two'])",
    "sns.histplot(df, x='pay', hue='sex', bins=5, kde=True)",
    "sns.boxplot(df, x='bonus', y='sex')",
    "sns.heatmap(pd.crosstab(df.team, df.sex), annot=True)",
    "px.pie(df, names='site')",
    "px.histogram(df, 'team', 'bonus', histfunc='count')",
    "alt.Chart(df).mark_line().encode(x='year:O', y='mean(pay)', color='sex')",
]
OTHER_FORMS = [
    MEANS + "plt.bar(t.index, t.pay)\nplt.bar(t.index, t.grade, bottom=t.pay)\nplt.legend(['Pay', 'Grade'])",
    MEANS
    + "x = np.arange(len(t))\nplt.bar(x - 0.2, t.pay, 0.4)\nplt.bar(x + 0.2, t.grade, 0.4)\nplt.xticks(x, t.index)",
    MEANS + "import plotly.graph_objects as go\ngo.Figure([go.Bar(x=t.index, y=t.pay, name='Pay')])",
    MEANS + "px.bar(t.reset_index(), x='team', y=['pay', 'grade'])",
    MEANS + "plt.errorbar(t.index, t.pay, yerr=t.grade, fmt='o')",
    "_, axes = plt.subplots()\naxes.bar(['all', 'high'], [len(df), (df.grade > 2).sum()])",
    "plt.pie([(df.sex == 'F').sum(), (df.sex == 'M').sum()], labels=['Women', 'Men'])",
    "for sex, rows in df.groupby('sex'):\n    rows.pay.hist(bins=3)\n    plt.title(f'Pay of {sex}')\n    plt.show()",
    "for sex, rows in df.groupby('sex'):\n    plt.plot(rows.groupby('year').pay.mean(), label=sex)",
    "for sex, rows in df.groupby('sex'):\n    plt.figure()\n    sns.countplot(rows, x='team')",
    "ax = sns.countplot(df, x='sex')\nax.set_xticklabels(['one', 'two'])\n"
    "for bar in ax.patches:\n    ax.text(0, 0, bar.get_height())",
    "sns.countplot(df, x='team', order=df.team.value_counts().index[:2], palette='viridis')",
    "sns.countplot(x=df.team.where(df.grade > 1), order=['c', 'a'], stat='percent')",
    "sns.barplot(df, x='grade', y='promoted', estimator=np.mean)",
    "sns.catplot(df, x='grade', y='pay', col='sex', kind='bar').set_axis_labels('Grade', 'Pay')",
    "c = df[['pay', 'grade', 'hours']].corr()\nsns.heatmap(c, mask=np.triu(np.ones((3, 3), dtype=bool)))",
    "sns.histplot(df.team)",
    "sns.histplot(df, x='pay')",
    "sns.histplot((df.pay // 10) ** 4)",
    "sns.histplot((df.pay > 90) * 1)",
    "(df.grade * 0).hist()",
    "plt.hist(df.grade, bins=[1, 2, 3])",
    "df[['pay', 'grade']].boxplot(by='grade')",
    "df.pay.plot.box()",
    "df.groupby('promoted').pay.mean().plot.area()\nplt.xticks(range(2), ['no', 'yes'])",
    "plt.hist(df.grade / 10, bins=np.arange(0, 0.65, 0.1))",
    "plt.bar([1, 2], [len(df), df.grade.sum()])\nplt.xticks([1, 2], ['one', 'two'])",
    MEANS + "plt.stackplot(t.index, t.pay, t.grade, labels=['Pay', 'Grade'])",
    "px.box(df, 'team', 'pay')",
    "px.bar(df, x='team')",
]
