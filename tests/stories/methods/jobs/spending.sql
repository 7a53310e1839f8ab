-- Spending on adults, by region and year.
WITH adults AS (SELECT * FROM stays WHERE age >= 18)
SELECT region, year, count(*) AS stays, sum(cost) AS cost, avg(days) AS days
FROM adults JOIN hospitals USING (hospital)
GROUP BY region, year
HAVING count(*) > 1
ORDER BY region, year
