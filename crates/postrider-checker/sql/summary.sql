-- Runs a query of `tables`. Returns its totals beside each of its first problems, or alone.
with cases(event, job, problem) as materialized (
{cases}
)
select t.cases, t.problems, coalesce(p.event, 0), coalesce(p.job, 0), p.problem
from (select count(*) as cases, count(problem) as problems from cases) t
left join (select * from cases where problem is not null order by event, job limit {shown}) p on true;
