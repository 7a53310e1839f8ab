"""A reader sees no digit that is not proven."""

import pytest
import statsmodels.formula.api as smf

from tests.stories.methods.shown.notebooks import make, published_for, staff
from zkp_nb.formats.methods.notebook import TablePart
from zkp_nb.verification.output_files.proven_digits import ProvenDigits, bounded_text
from zkp_nb.verification.output_files.shown import showings_of

TEST = "from scipy import stats\np = stats.ttest_ind(df.pay, df.age).pvalue\n"


def texts_of(method, results=None):
    results = results or list(method.notebook.results())
    showings = showings_of(results, method.files, published_for(method, staff()), ProvenDigits(method))
    return [showing.text for showing in showings]


@pytest.mark.slow("methods")
def test_the_p_values_of_a_summary_have_its_three_decimals(tmp_path):
    method = make(
        tmp_path, "import statsmodels.formula.api as smf\nsmf.ols('pay ~ age', df).fit().summary()"
    ).method
    expected = [f"{value:.3f}" for value in smf.ols("pay ~ age", staff()).fit().pvalues]
    assert "0.000" in expected
    (result,) = method.notebook.results()
    # The methods of earlier releases have no formats.
    earlier = result.model_copy(update={"parts": (TablePart(output=result.name, decimals=6),)})
    for shown in (result, earlier):
        (text,) = texts_of(method, [shown])
        assert [line.split()[4] for line in text.splitlines()[1:]] == expected


@pytest.mark.slow("methods")
def test_a_zero_shows_how_far_its_column_was_rounded(tmp_path):
    rounded, unrounded, pivot = texts_of(
        make(
            tmp_path,
            "(df.groupby('sex').pay.mean() / 1e12).round(2).sort_values()",
            "df.groupby('sex').pay.mean() / 1e12",
            "(df.pivot_table('pay', 'sex', 'desk') / 1e12).round(3)",
        ).method
    )
    assert rounded.split()[-1] == "0.00"
    assert unrounded.split()[-1] == "0.000000"
    assert pivot.split()[-1] == "0.000"


def test_a_number_with_a_tolerance_ends_at_that_tolerance(tmp_path):
    cells = [TEST + "print(p)", "print([df.age.std()])", "print(f'{df.age.std():.12f}')", "df.age.mean() / 7"]
    deviation = staff().age.std()
    tiny, listed, formatted, exact = texts_of(make(tmp_path, *cells).method)
    assert tiny == "0 ± 1e-9\n"
    assert listed == f"[{deviation:.9g}]\n"
    assert formatted == f"{deviation:.9f}\n"
    assert float(exact) == pytest.approx(staff().age.mean() / 7, rel=1e-15)


@pytest.mark.parametrize(
    ("number", "text"),
    [
        (3e-12, "0 ± 2e-9"),
        (1.23456e-7, "1.23e-07"),
        (-2.0, "-2.0"),
        (123456789.25, "123456789"),
        (1234567890123.0, "1.23456789e+12"),
    ],
)
def test_the_text_of_a_number_with_a_tolerance(number, text):
    assert bounded_text(number) == text
