-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   job/job_failed.sql
--   job/job_errors.sql

-- First half: some failed jobs of one subscription. Unlike in job_list, those of others cannot crowd them out.
-- $1 clock shift in microseconds, $2 subscription, $3 discarded or else retryable, $4 maximum rows.
-- Indexes: job_discarded_of_subscription, newest first; job_next, next due first.
with asked as materialized (
  select s.id, now() + $1 * interval '1 microsecond' as now from "postrider".subscription s
  where s.name = $2 and s.deleted_at is null
), page as (
  select h.* from asked a cross join lateral (
    select h.id, h.subscription_id, h.state, h.last_error from "postrider".job_discarded h
    -- A range, so that only job_discarded_of_subscription has this order.
    where h.subscription_id between a.id and a.id and h.state = 'discarded'
    order by h.subscription_id desc, h.id desc limit (select $4)) h
  where $3
  union all
  select j.* from asked a cross join generate_series(1, 4) p(priority) cross join lateral (
    -- A job that a step has suspended is not retryable.
    select j.id, j.subscription_id, j.state, case when (
      select true from "postrider".job_step x where x.job_id = j.id and x.finished_at is null
        and x.due_at between a.now and j.due_at + interval '1 second' limit 1) is null then j.last_error end
    from "postrider".job j
    where j.subscription_id = a.id and j.priority = p.priority and j.state = 'pending' and j.due_at > a.now
    order by j.due_at, j.id limit (select $4)) j
  where not $3
  limit $4
)
-- Second half: the page's 100 largest groups of similar errors, each with its newest job. A pattern
-- is the error's first line with a line feed for each variable part: a quoted value, an email
-- address, or a word with a digit that is not a status code.
, texts as (
  select p.subscription_id, split_part(ltrim(left(p.last_error, 200), E'\n'), E'\n', 1) as line,
    count(*) as jobs, max(p.id) as job_id, (array_agg(p.last_error order by p.id desc))[1] as error
  from page p where p.last_error is not null and p.state <> 'completed'
  group by 1, 2
), similar_errors as (
  select t.subscription_id, sum(t.jobs)::bigint as jobs, max(t.job_id) as job_id,
    (array_agg(t.error order by t.job_id desc))[1] as error,
    case when count(*) = 1 then min(t.line) end as line,
    regexp_replace(t.line, '"[^"]*"|`[^`]*`|\S+@\S+|[[:xdigit:]-]{36}|\m\w*\d\w*', E'\n', 'g') as pattern
  from texts t
  group by t.subscription_id, pattern,
    substring(t.line from '(?i)(?:returned|answered|status|code|http):? (\d{1,3})\M')
  order by jobs desc, job_id desc limit 100
)
select s.name as subscription, g.jobs, g.job_id, g.error, coalesce(g.line, g.pattern) as pattern,
  (select count(*) from page) as scanned
from similar_errors g
join "postrider".subscription s on s.id = g.subscription_id
order by g.jobs desc, g.job_id desc
