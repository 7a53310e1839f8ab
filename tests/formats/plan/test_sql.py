"""The SQL front end and the printer: DuckDB gives the same rows for a query and for the text of its plan."""

# ruff: noqa: E501 - one query is one line

import random
from collections import Counter
from datetime import date, timedelta

import duckdb
import pytest
from pydantic import TypeAdapter

from zkp_nb.formats.plan.equivalence import Forms
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.formats.plan.expressions import Column, Literal, Unsupported, call
from zkp_nb.formats.plan.operators import Filter, Named, Plan, Project, Scan, names_of
from zkp_nb.formats.plan.text import describe
from zkp_nb.frontends.sql import plan_of

SCHEMAS = {
    "t": ("k", "a", "b", "s", "d"),
    "u": ("k", "x", "y"),
    "v": ("z", "Order", "two words"),
    "e": ("k", "w"),
}
NAMES = {name: name for name in SCHEMAS}
KINDS = {
    table: {it: {"s": "text", "d": "date"}.get(it, "int") for it in names} for table, names in SCHEMAS.items()
}

QUERIES = """
select * from t
from t
select * exclude (s, D), a as c from T where A > 0;
select a, a, -a, - -1, 1 - -1, a - (b - k), a * (b + 1), a / 2 / 4, a % 2, -(a + b), 1e2, .5 from t
select abs(a), round(a / 4), round(a / 8, 1), floor(a / 2), ceil(a / 2), mod(a, 2) from t
select a between 0 and b, a not between 0 and 1, a in (1, -1), a not in (1, null), a in (b, 2), a in (k) from t
select a is null, a is not null, (a > 0) is true, (a > 0) is not false, (a = b) is null from t
select a is distinct from b, a is not distinct from b, nullif(a, b), if(a > 0, b, k), ifnull(a, 7) from t
select case a when 1 then 'x' when b then 'it''s' end, case when a > 0 then b else k end from t
select * from t where not (a > 0 or b > 0) or (k = 1 and not s = 'p') or (a > 0) = (b > 0)
select year(d), extract(month from d), date_part('day', d), d + interval 3 day, d - interval '2 days' from t
select k from t where d < date '2020-01-31' + interval '1' month and d > timestamp '2019-12-31 10:00'
select floor(a) // 2, ceil(a) // 2, trunc(a, 1) // 2, (pi() * 0 + a * 0.5)::int from t
select date_diff('week', d, date '2020-01-01') // 2 from t
select lag(a, 1, 0.0) over (order by a) // 2 from t
select a + 1 as c, c * 2 as f from t where c > 0
select -a as a from t where a > 0
select z, "order", "two words" as "a""b" from v
select count(*), count(), count(a), count(distinct a), sum(distinct a), avg(a), min(s), max(d) from t
select count(*), sum(w) from e
select 1 from e having count(*) = 0
select 1 from (select count(*) from t)
select k, count(*) filter (where a > 0), sum(distinct b) filter (a > 0) from t group by k
select a + 1 as c, sum(b) from t group by c having sum(b) > 0 and c > 0
select (a + 1) * 2, t.k, count(*) from t group by a + 1, 2
select k, a % 2, 5, max(b) from t group by all
select 5 as c, count(*) from t group by c
select 5 as c, count(*) from e group by 1
select -sum(a) as a from t group by k having a < 0
select -a as a from t group by a having a < 0
select sum(a) as a from t group by k having sum(a) > 0
select k from t group by k, a
select max(n) from (select k, count(*) n from t group by k)
select distinct k, a > 0 from t
select count(*) from (select distinct k from t) q
select k, a from t order by k desc, a nulls first limit 7
select k, a from t order by all desc
select k, a from t order by 2, 1 fetch first 5 rows only
select -a as a from t order by a
select -a as a from t order by t.a
select -a as a from t order by a + 0
select a as b, b as a from t order by a, b
select 3 as c, a from t order by c, a
select distinct a from t order by a desc limit 2
select k from t group by k order by sum(a), k
select * from (select a from t order by a limit 9) where a > -2
select a from (select a from t order by a desc limit 9) order by a limit 2
select * from t, u where t.k = u.k
select * from t join u on t.k = u.k and a < x left join v on z = y
select *, k, t.k, u.k from t left join u using (k)
select *, k, t.k, u.k from t right join u using (k)
select *, k, t.k, u.k from t full join u using (k)
select t.*, u.* from t full join u using (k)
select * from t full join u using (k) full join e using (k)
select * from t natural join u
select * from v, e right join u on w = x
select * from v cross join e right join u on w = x
select * from t left join (u join v on x = z) on a = y
select * from t semi join u on a = x anti join v on b = z
select * from (select * from t where a > 0) p full join (select 1 one, x from u where y > 0) q on a = x
select p.a, q.a from t p join t q on p.k = q.b
select m, x from u p(m)
with c(m) as (select k, sum(a) n from t group by k), f as (select * from c) select * from c, f where c.m < f.n
with t as (select a from t where a > 0) select * from t
select a from t union all select x from u union all select 1 from v
select a, b from t union select x, y from u order by a, 2 desc limit 6
(select a from t order by a limit 2) union all (select x from u union select z from v)
select a, sum(b) over (partition by k), count(*) over (), max(b) filter (a > 0) over (partition by k) from t
select k, sum(a), sum(sum(a)) over () from t group by k
select * from (select a, avg(a) over (partition by k) m from t where b > 0) where a > m
select * from t where exists (select * from u where u.k = t.k and x <> a and y > 0)
select * from t where not exists (select 1 from t q where q.k = t.k and a > t.a)
select * from t where exists (select count(*) from e)
select * from t where exists (select 1 from u where x = a group by y having count(*) > 1)
select * from t where exists (select 1 from u where x = a and y in (select z from v))
select * from t where a in (select distinct x + b from u where u.k = t.k)
select * from t where a not in (select x from u)
select * from t where a not in (select x from u where x > 0)
select * from t where a not in (select w from e)
select * from t where not (a in (select x from u where u.k = t.k))
select * from t where a in (select max(x) from u where y = b group by k)
select * from t where a in (select x from u order by x limit 3)
select * from t where a in (select x from u union select z from v)
select a, exists (select 1 from u where x = a), not exists (from e) from t where b > 0 or exists (from u where y = b)
select * from t where a > (select avg(x) from u) and b < (select max(a) from t)
select a, (select count(*) + 1 from u where x = a and y > 0), (select sum(y) from u where a + 1 = x) from t
select a, (select coalesce(max(y), 9) from u where x = a and b > 0) from t
select a, (select count(*) from u where x = a having count(*) < 2), (select count(*) from u where b > 0) from t
select * from t where (select count(*) from u where u.k = t.k and x = a) = 0
select a, (select 1 from e having count(*) > 0), (select x from u order by x limit 1) from t
with m as (select max(x) top from u) select a from t where a = (select top from m)
select k, (select count(*) from u where u.k = t.k), sum((select max(y) from u where x = a)) from t group by k
select k from t group by k having sum(a) > (select min(x) from u) and k in (select z from v)
select count(*), (select max(x) from u) from e
select s like 'p%', s not like '_q', s ilike 'P%', starts_with(s, 'p'), suffix(s, 'q'), contains(s, ' ') from t
select s like '%!.%' escape '!', s not ilike 'Pp%' escape 'p', strpos(s, 'q'), instr(s, ''), position('p' in s) from t
select length(s), lower(s), ucase(s), trim(s), ltrim(s, 'p'), trim(trailing 'q' from s), replace(s, 'p', 'xy') from t
select substring(s from 2 for 2), substr(s, -2), left(s, 2), left(s, -1), right(s, 2), right(s, -1), right(s, 0) from t
select s || '-' || a, concat(s, '-', a), concat_ws('-', s, a, 'z'), split_part(s, ' ', 2), split_part(s, 'p', -1) from t
select regexp_matches(s, 'p.'), regexp_full_match(s, 'p'), regexp_extract(s, '(p)(.)', 2), regexp_replace(s, 'p', '', 'g') from t
select sign(a), trunc(a / 2), trunc(a / 8, 1), round_even(a / 2, 0), a // 2, a // 2.0, a::double // 2, a ** 2, pow(2, a) from t
select sqrt(a + 3), ln(a + 3), log(a + 3), log2(a + 3), round(log(3, a + 3), 6), exp(a), isfinite(a), isinf(a), a < pi() from t
select least(a, b), greatest(a, b, 0), fmod(a, 3), fdiv(a, 2), a < 'inf'::double from t
select (a / 2)::int, (a * 0.5)::bigint, (a * 0.25)::decimal(5, 1), a::varchar, a::bool, (a > 0)::int, (a / 4)::float from t
select try_cast(s as double), (a || '')::int, try_strptime('2020-01-0' || abs(a), '%Y-%m-%d') from t
select x // 2, y // 2 from (select sum(a) x, sum(a::double) y from t group by k)
select quarter(d), dayofweek(d), isodow(d), dayofyear(d), week(d), dayname(d), monthname(d), epoch(d) from t
select extract(dow from d), extract(epoch from d), date_part('weeks', d), strftime(d, '%a %d.%m.%Y %H') from t
select date_trunc('month', d), date_trunc('week', d), make_date(2020, 2, a + 3), day(last_day(d)), day(d + a), d - date '2020-01-01' from t
select hour(m), minute(m), second(m), day(m::date), date_diff('hour', d, m) from (select d, d + interval '30 hours 62 seconds' m from t)
select d + interval (a) month, d - interval (a) day, d + interval 2 week, interval 1 quarter + d from t
select date_diff('day', d, date '2020-02-01'), datediff('month', d, date '2021-02-01'), date_diff('week', d, date '2020-02-01') from t
select * replace (a + 1 as a) rename (b as c) from t
select k, median(a), quantile_cont(a, 0.25), percentile_cont(0.75) within group (order by a), mean(a) from t group by k
select k, stddev(a), stddev_pop(a), variance(a), var_pop(a), count_if(a > 0), bool_and(a > 0), bool_or(a > 0) from t group by k
select corr(a, b), covar_pop(a, b), covar_samp(a, b), regr_slope(a, b), regr_intercept(a, b) from t
select k, arg_max(a + 1, a), min_by(a, a), first(a order by a nulls first), last(a order by a), any_value(a order by a desc) from t group by k
select a, row_number() over (order by a), rank() over (order by a desc), dense_rank() over w from t window w as (order by a)
select a, ntile(7) over w, percent_rank() over w, cume_dist() over w from t window w as (order by a)
select a, lag(a) over w, lead(a, 2, 9) over w, first_value(a) over w, last_value(a) over w from t window w as (partition by k order by a)
select a, sum(b) over (w order by a), count(b) over (order by a), min(b) over (order by a), avg(b) over (order by a) from t window w as (partition by k)
select a, sum(a) over (order by a rows between 2 preceding and 1 following), max(a) over (order by a rows 1 preceding) from t
select a, sum(a) over (order by a rows between 3 preceding and 1 preceding), last_value(a ignore nulls) over (order by a rows unbounded preceding) from t
select k, rank() over (order by sum(a) desc) r from t group by k qualify r < 3
select k, a from t qualify row_number() over (partition by k order by a) = 1
select distinct on (k) k, a from t order by k, a desc
select a from t order by a limit 3 offset 7
select count(*) from (select a from t offset 30)
select count(*) from (from t limit 3)
select k, a from t except select k, x from u
select k, a from t intersect select k, x from u
select a from t except all select x from u
select a from t intersect all select x from u order by 1 limit 4
select a, k from t union all by name select k, x from u
select t.k, a, x from t asof join u on t.k = u.k and a >= x
select a, x from t asof left join u on x > a
select k, a from t asof left join (select k, x a from u) using (k, a)
select k, a, count(*), sum(b), grouping(k, a), grouping_id(a) from t group by rollup (k, a)
select k, s, a + 1, min(b) from t group by k, cube (s, a + 1) having grouping(s) = 1 or count(*) > 1
select k, a, b from t group by grouping sets ((k, a), b, (), b, rollup ((a, b), k))
select k, count(*), sum(w) from e group by rollup (k)
select k, grouping(k), rank() over (partition by grouping(k) order by sum(a)) from t group by cube (k) order by grouping(k) desc, k
select k, grouping(k) from t group by (k, a), ()
select 1 from e group by ()
select k, fsum(a) // 2, kahan_sum(a), sumKahan(b), favg(b) from t group by k
select 1 from t having 1 < 2
select k, (select count(*) from u where x = k), (select count(*) from u where x < t.k) from t group by rollup (k)
select a, (select sum(n) from (select count(*) n from u where x = a group by rollup (y))) from t
select a, a in (select x from u), a not in (select x from u where x > 0), a in (select w from e) from t
select a, b, a in (select x from u where y = b), a in (select x + b from u), a not in (select x from u where y < b) from t
select a from t where b > 0 or a in (select x from u where y > 0)
select a, a = any (select x from u), a < some (select x from u), a >= any (select x from u where y = b), a <> any (select x from u where y = b) from t
select a, a = all (select x from u where y = b), a <> all (select x from u), a > all (select x from u where y > b), a <= all (select w from e) from t
select k from t group by k having sum(a) >= all (select sum(a) from t group by k)
select a + 1, a + 1 in (select x from u), max(b) in (select y from u) from t group by a + 1
select a, (select max(x) from u) in (select z from v where z > a), null in (select x from u where y = a), a in (select 1) from t
select a, (select distinct x from u where x = 1), (select w from e), (select sum(y) from u where x = 2 group by x) from t
select a, (select n from (select x, count(*) n from u group by x) where x = a), (select distinct x from u where x = a) from t
select a, (select max(x) from u where y < a), (select count(*) from u where y < a or x = b), (select sum(x * a) from u) from t
select a, (select count(*) from u where (x = a and y > 0) or (x = a and y < 0)), (select count(*) from u where x is not distinct from a) from t
select a, (select x from u where y <= a order by x desc limit 1), (select x from u where y = a order by x limit 1 offset 1) from t
select a, exists (from u where x > a and y < b), (select count(*) + (select max(z) from v where z < a) from u where x = a) from t
from t where exists (select count(*) from u where x = a having count(*) > 1)
from t where a in (select x from u where y = b order by x limit 2)
from t where exists (select x from u where y = a intersect select z from v where z <> b)
from t where exists (from u where x = a and y in (select z from v where z > b))
select a, (select count(*) from (select x from u where y = a union select z from v union all select b)) from t
select a, (select count(c) + count(*) from u left join (select a c, z from v) on z = x where a > 0 or x > 0) from t
select a, (select count(*) from u full join (from v where z > a) on z = x), (select count(x) from u right join v on z = x and y < a) from t
select a, (select max(r) from (select rank() over (order by x * a) r from u)), (select count(*) from (select distinct y from u where x < b)) from t
select a, (select max(n) from (select count(*) + a n from u group by a, x)), (select (select count(*) from v where z < a + max_x) from (select max(x) max_x from u)) from t
select a, x from t, (select x from u where y = a)
select a, n from t left join lateral (select count(*) n from u where y < a) on n > 2
select a, x from t left join u on x = a and y > (select min(z) from v where z <> b)
select a, (select a + 1), (select 1 where b > 0), (select count(*) where a > 0), exists (select 1 where a = b) from t
select (select count(*) from t), (select max(x) from u), 3
select a from t union all select 9
select a, n from t join (values (1, 'one'), (null, 'none'), (2, null), (1, 'one')) c(i, n) on a = i
select a, col0, col1, col2 from t, (values (null, 1.5, date '2020-01-31'), (1, '-2', '2020-02-01'), ('2', 3, null))
select a, col0 from t, (values (timestamp '2020-01-31 10:00'), ('2020-02-01 09:30:00'), ('2020-02-02'))
select a, col0 // 2 from t, (values (a), ('3'))
select a, col0 from t, (values (a + 1), (b)) where a in (from (values (1), (2)))
select a, b, (a, b) in (select x, y from u where x + y > 0), (a, 1) not in (select x, y from u where y > k) from t
select (select sum(a)), (select count(*) from u where x < max(b)) from t
select t.k, (select max(x) + min(t.a + 1) from u) from t group by t.k having exists (from v where z < count(b))
select a, x from t full join u on exists (from v where z = a and z < x)
select a, x from t right join u on a in (select z from v where z <> y)
select a, i, range from t, range(17) r(i), range(3, -4, -3) where a = 1
select z, generate_series from v, generate_series(-1, 7, 2) union all select z, i from v, range(1) r(i) union all select z, i from v, range(0) r(i)
select s.upper(), t.s.replace('p', 'q').length(), s similar to 'p.*', (a > 0)::varchar from t
select try_cast(a * 64 as tinyint), try_cast(a as utinyint), try_cast(a * 5 as decimal(2, 1)), try_cast(a * 42.5 as tinyint) from t
select strftime(d, '%Y-%m-%d')::date = d, (strftime(d, '%Y-%m-%d') || ' 10:20:30')::timestamp from t
select arg_min_null(x, x * 9 + y), arg_max_null(nullif(x, (select max(x) from u where y is not null)), x * 9 + y) from u
select k, regr_count(a, b), regr_avgx(a, b), regr_avgy(a, b), regr_sxx(a, b), regr_syy(a, b), regr_sxy(a, b) from t group by k
select a, nth_value(a, 9) over (order by a), nth_value(a, 2) over (partition by k order by a rows between unbounded preceding and unbounded following) from t
select columns(*), columns('[x|y]') + 1 from u
select * exclude (k) from t, u
select -columns('^[ab]$|k.*') from t order by a, b, k
select a + b from (select min(columns(* exclude (s, d))) + max(columns(* exclude (s, d))) from t)
select d::varchar, add(d, a) = d, subtract(a, b + 1), multiply(a + 1, b), divide(a, 2) from t
select k, mode(a order by a), mode(b order by b desc) filter (a > 0), mode(null::int) from t group by k
select a, (select mode(y order by y) from u where x = a), mode(a * a > 0) over () from t
from t where (a, b) in (select x, y from u)
from t where (a, b) not in (select x, y from u where x + y > 0)
""".strip().splitlines()

REFUSALS = [
    ("select mystery('secret') from t", "MYSTERY"),
    ("select 'secret from t", "syntax error"),
    ("select a from t where 'secret' =", "syntax error"),
    ("drop table t", "single SELECT"),
    ("select a from t; select b from t", "single SELECT"),
    ("select a from t order by a limit 3 offset a", "OFFSET"),
    ("select a from t order by a limit 10%", "PERCENT"),
    ("select a from t order by a fetch first 2 rows with ties", "WITH TIES"),
    ("select a, b from t order by +2", "unary plus"),
    ("select a from t order by 2", "ordinal"),
    ("select distinct a from t order by b", "not selected"),
    ("select * replace (1 as c) from t", "REPLACE"),
    ("select a from t using sample 3", "SAMPLE"),
    ("select a from other.t", "DB"),
    ("select a from missing", "not known"),
    ("select c from t", "do not have"),
    ("select k from t, u", "ambiguous"),
    ("select a from t group by k", "neither grouped"),
    ("select a from t where sum(a) > 0", "aggregate in WHERE"),
    ("select sum(a) over (order by k range 1 preceding) from t", "RANGE frame"),
    ("select sum(a) over (rows 1 preceding exclude current row) from t", "EXCLUDE"),
    ("select sum(rank() over ()) over () from t", "inside"),
    ("select rank() from t", "without OVER"),
    ("select regexp_replace(s, 'secret', '') from t", "option 'g'"),
    ("select s ~ 'secret' from t", "REGEXP"),
    ("select max(a, 2) from t", "MAX with 2"),
    ("select columns('(secret)') from t", "plain regular expression"),
    ("select mode(a) from t group by rollup (k)", "MODE"),
    ("select d::int from t", "CAST"),
    ("from t, (values (1), ('2.6'))", "VALUES with strings"),
    ("from t, (values (null), (true), ('secret'))", "VALUES with strings"),
    ("from t, (values ('secret'), (1))", "VALUES with strings"),
    ("from t, (values (1), (s))", "VALUES with strings"),
    ("from t, (values (d), ('secret'))", "ISO 8601"),
    ("select d from t union all select '2020-01-01'", "UNION of strings with dates"),
    ("from t, range(a)", "do not have"),
    ("from t, range(100000)", "more than 65,536"),
    ("select s // 2 from t", "numbers"),
    ("select date '2020-02-30' from t", "ISO 8601"),
    ("select d + interval 1 century from t", "date part"),
    ("select a < b = true from t", "parentheses"),
    ("select a from t asof join u on a = x", "ASOF"),
    ("with recursive c as (select a from t) from c", "RECURSIVE"),
    ("with c as (from u), u as (from t) from c", "before its definition"),
    ("select (select sum(distinct a) from u) from t", "only columns of the enclosing query"),
    ("select (select sum((select a)) from u) from t", "only columns of the enclosing query"),
    ("select (select count(*) from u where x < b) from t group by a", "outside its group"),
    ("select grouping(a) from t group by rollup (k)", "no key of GROUP BY"),
    ("select k from t where grouping(k) = 0 group by k", "aggregate in WHERE"),
    ("select 5 as c from t group by rollup (c)", "a constant in ROLLUP"),
    ("select 1 from t group by cube (k, a, b, s, d, a + 1, b + 1)", "more than 64"),
    ("from t right join (from u where x = a) on true", "right side reads"),
    ("select k from t group by grouping sets ((1, a), k)", "written in two ways"),
    ("select 'secret'", "reads no table"),
    ("from t where exists (select x as a from u where a = 1)", "both a column and an alias"),
    ("select a is true from t", "not a condition"),
    ("select a as rowid, rowid from t", "rowid"),
    ("select d + interval (a / 2) second from t", "seconds"),
    ("from t where d = '2020-01-31 10:00'", "as a date"),
    ("from t where last_day(d) in ('2020-01-31 10:00')", "as a date"),
    ("from t where '2020-01-31 10:00' in (select d from t)", "as a date"),
    ("select quantile_cont(a, 0.3 order by a desc) from t", "descending"),
    ("select median(a > 0) from t", "booleans"),
    ("select lag(a, 1, 0.6) over (order by k) from t", "default of LAG"),
]


@pytest.fixture(scope="module")
def database():
    rng = random.Random(1)
    values = {
        "s": ["p", "q", " pp q", "12.5", "", None],
        "d": [None, *(date(2019, 12, 1) + timedelta(25 * i) for i in range(6))],
    }
    types = {"s": "varchar", "d": "date"}
    with duckdb.connect(config={"threads": 1}) as connection:
        for table, rows in {"t": 40, "u": 14, "v": 4, "e": 0}.items():
            columns = SCHEMAS[table]
            declared = ", ".join(f'"{name}" {types.get(name, "int")}' for name in columns)
            connection.execute(f"create table {table} ({declared})")
            for _ in range(rows):
                row = [rng.choice(values.get(name, [None, -2, -1, 0, 1, 2, 3])) for name in columns]
                connection.execute(f"insert into {table} values ({', '.join('?' * len(row))})", row)
        yield connection


def rounded(row):
    return tuple(round(each, 9) if isinstance(each, float) else each for each in row)


@pytest.mark.slow("circuits", one_in=8)
@pytest.mark.parametrize("query", QUERIES)
def test_the_text_of_a_plan_gives_the_rows_of_its_query(database, query):
    plan = plan_of(query, SCHEMAS, KINDS)
    text = describe(plan, NAMES)
    expected = database.execute(query).fetchall()
    result = database.execute(text)
    assert tuple(column[0] for column in result.description) == names_of(plan, SCHEMAS), text
    arranged = list if "order by" in query.rpartition("from")[2].rpartition(")")[2] else Counter
    assert arranged(map(rounded, result.fetchall())) == arranged(map(rounded, expected)), text
    assert TypeAdapter(Plan).validate_json(plan.model_dump_json()) == plan


@pytest.mark.parametrize(("query", "reason"), REFUSALS)
def test_a_refusal_names_the_construct_and_no_literal(query, reason):
    with pytest.raises(Unsupported, match=reason) as caught:
        plan_of(query, SCHEMAS, KINDS)
    assert "secret" not in str(caught.value)


def test_formatting_and_case_do_not_change_the_plan():
    plain = plan_of("select k, sum(a) from t where a > 1 and b <> 2 group by k", SCHEMAS)
    assert plain == plan_of(
        'SELECT K,\n SUM( "a" ) -- total\nFROM T WHERE (t.a>1) AND b != 2 GROUP BY 1;', SCHEMAS
    )


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        (
            "select a + 1 from t where a > 0 and b > 0",
            "select c + 1 x from (select a c, b from t) where b > 0 and c > 0",
            True,
        ),
        (
            "select sum(a) from t group by k",
            "select m from (select max(b), sum(a) m from t group by k)",
            True,
        ),
        (
            "select x from t left join u on a = x",
            "select c from t left join (select x c from u) on a = c",
            True,
        ),
        (
            "select 1 from t left join u on a = x",
            "select c from t left join (select 1 c, x from u) on a = x",
            False,
        ),
        ("select p.a from t p, t q where p.k = 1", "select q.a from t p, t q where p.k = 1", False),
        (
            "select sum(a) over () from t where a > 0",
            "select m from (select a, sum(a) over () m from t) where a > 0",
            False,
        ),
        ("select a from t order by a limit 2", "select a from t order by a limit 2 offset 1", False),
        ("select lag(a) over (order by a) from t", "select lead(a) over (order by a) from t", False),
        ("select a, b from t", "select b a, a b from t", False),
        ("select a from t union all select x from u", "select a from t union all select y from u", False),
    ],
)
def test_forms_ignore_only_names_and_projections(one, other, same):
    forms = Forms(SCHEMAS)
    assert (forms.of(plan_of(one, SCHEMAS)) == forms.of(plan_of(other, SCHEMAS))) == same


def test_a_simple_query_reads_as_it_was_written():
    query = (
        "SELECT s, sum(a * (1 - z)) AS total FROM t LEFT JOIN v ON z = b WHERE a > 0"
        " GROUP BY s HAVING count(*) > 1 ORDER BY total DESC LIMIT 3"
    )
    assert describe(plan_of(query, SCHEMAS), NAMES) == query


def test_names_and_strings_cannot_pass_for_sql():
    predicate = call("=", Column(name='a" OR\n'), Literal(type="string", value="' OR\u202e"))
    text = describe(Filter(input=Scan(table="t"), predicate=predicate), {"t": "t WHERE"})
    assert text == """SELECT * FROM "t WHERE" WHERE U&"a"" OR\\+00000A" = (''' OR' || chr(8238))"""


def test_reserved_words_are_quoted():
    words = ["select", "Group", "left", "null", "current_date"]
    assert [*map(identifier, words)] == [f'"{word}"' for word in words]


def test_the_text_does_not_grow_exponentially():
    plan, a = Scan(table="t"), Column(name="a")
    for _ in range(40):
        plan = Project(input=plan, columns=(Named(name="a", expr=call("+", a, a)),))
    assert len(describe(plan, NAMES)) < 5000
