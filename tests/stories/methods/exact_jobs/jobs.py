"""Ten scripts, each with its result in fractions, and small tables that are full of ties and zero divisors."""

import math
import random
from collections import Counter, defaultdict, namedtuple
from fractions import Fraction

Person = namedtuple("Person", "id sex team pay hours bonus hired")
JOBS = {}


def draw_people(seed):
    """Sizes such as 16 and 32 put percentages on a rounding boundary, as 20.00 and 17.75 do a gap."""
    draw = random.Random(seed)
    rates = draw.sample(["20.00", "17.75", "10.01", "10.02", "12.50", "16.00", "8.05", "40.00"], 2 + seed % 4)
    return [
        Person(
            number,
            "FM"[number] if number < 2 else draw.choice("FM"),
            draw.choice("abcde"),
            Fraction(draw.choice(rates)),
            draw.choice([0, 0, 3, 8, 16, 40]) if number else 8,
            draw.choice([0, 0, 0, 50, 125, 400]) * (seed % 5 > 0),
            int(draw.random() < seed % 4 / 4),
        )
        for number in range(draw.choice([4, 8, 9, 16, 16, 32]))
    ]


def csv_text(people):
    rows = (person._replace(pay=f"{float(person.pay):.2f}") for person in people)
    return "".join(",".join(map(str, row)) + "\n" for row in (Person._fields, *rows))


def job(code):
    return lambda result: JOBS.setdefault(result.__name__, (code, result))


def grouped(people, key, column):
    groups = defaultdict(list)
    for person in people:
        groups[getattr(person, key)].append(getattr(person, column))
    return dict(sorted(groups.items()))


def mean(values):
    return Fraction(sum(values), len(values))


def quantile(values, share=Fraction(1, 2)):
    values, place = sorted(values), share * (len(values) - 1)
    low, high = values[math.floor(place)], values[math.ceil(place)]
    return low + (high - low) * (place % 1)


@job("""pay = staff.groupby('sex').pay.agg(['mean', 'median'])
gap = 100 * (pay.loc['M'] - pay.loc['F']) / pay.loc['M']
t = gap.round(1).rename('percent').rename_axis('measure').reset_index()""")
def pay_gap(people):
    pay = grouped(people, "sex", "pay")
    return [
        (name, round(100 * (1 - average(pay["F"]) / average(pay["M"])), 1))
        for name, average in (("mean", mean), ("median", quantile))
    ]


@job("t = staff.groupby('team', as_index=False).pay.median().round(2)")
def medians(people):
    return [(team, round(quantile(pay), 2)) for team, pay in grouped(people, "team", "pay").items()]


@job("""pay = staff.groupby('sex').pay
t = pd.DataFrame({'lower': pay.quantile(0.25), 'upper': pay.quantile(0.75)}).round(2).reset_index()""")
def quartiles(people):
    return [
        (sex, *(round(quantile(pay, Fraction(quarters, 4)), 2) for quarters in (1, 3)))
        for sex, pay in grouped(people, "sex", "pay").items()
    ]


@job("""ranked = staff.sort_values('pay').reset_index(drop=True)
ranked = ranked.assign(band=ranked.index * 4 // len(ranked), women=100 * (ranked.sex == 'F'))
t = ranked.groupby('band', as_index=False).women.mean().round()""")
def quartile_bands(people):
    bands = defaultdict(list)
    for place, person in enumerate(sorted(people, key=lambda person: person.pay)):
        bands[place * 4 // len(people)].append(100 * (person.sex == "F"))
    return [(band, round(mean(women))) for band, women in bands.items()]


@job("t = (100 * staff.team.value_counts(normalize=True)).round(1).reset_index()")
def percentages(people):
    counts = Counter(person.team for person in people).most_common()
    return [(team, round(Fraction(100 * count, len(people)), 1)) for team, count in counts]


@job("""t = staff.groupby('team', as_index=False).hired.mean()
t['ratio'] = (t.hired / t.hired.max()).round(2)
t['adverse'] = (t.hired < 0.8 * t.hired.max()).astype(int)""")
def impact_ratios(people):
    rates = {team: mean(hired) for team, hired in grouped(people, "team", "hired").items()}
    best = max(rates.values())
    return [
        (team, rate, round(rate / best, 2) if best else None, int(5 * rate < 4 * best))
        for team, rate in rates.items()
    ]


@job("""men, women = (staff[staff.sex == sex].bonus.mean() for sex in 'MF')
t = pd.DataFrame({'gap': [round(100 * (men - women) / men, 1) if men else 0.0]})""")
def bonus_gap(people):
    women, men = map(mean, grouped(people, "sex", "bonus").values())
    return [(round(100 * (men - women) / men, 1) if men else 0,)]


@job("""rate = (staff.pay / staff.hours).where(staff.hours > 0)
t = pd.DataFrame({'median': [round(rate.median(), 2)], 'above': [(rate > rate.median()).sum()]})""")
def above_median(people):
    rates = [person.pay / person.hours for person in people if person.hours]
    return [(round(quantile(rates), 2), sum(rate > quantile(rates) for rate in rates))]


@job("t = staff.sort_values('pay', ascending=False).head(3)[['id', 'pay']]")
def top_earners(people):
    return [(person.id, person.pay) for person in sorted(people, key=lambda person: -person.pay)[:3]]


@job("""sums = staff.groupby('team')[['bonus', 'hours']].sum()
rate = (sums.bonus / sums.hours).where(sums.hours > 0, 0)
t = rate.sort_values(ascending=False).head(3).round(2).rename('rate').reset_index()""")
def top_ratios(people):
    bonus, hours = (grouped(people, "team", column) for column in ("bonus", "hours"))
    rates = {team: Fraction(sum(bonus[team]), sum(hours[team])) if any(hours[team]) else 0 for team in bonus}
    return [(team, round(rates[team], 2)) for team in sorted(rates, key=lambda team: -rates[team])[:3]]
