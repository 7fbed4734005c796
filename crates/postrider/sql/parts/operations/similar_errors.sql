-- Finds the 100 largest groups of similar errors among jobs, each with its newest job. Errors are
-- similar if they have the same subscription, pattern and status code. A pattern is the error's
-- first line with a line feed for each variable part: a quoted value, an email address, a UUID, or
-- a word with a digit.
--
-- Takes:
--   {jobs}  a table with `id`, `subscription_id`, `state` and `last_error`
--
-- Gives the CTE `similar_errors`, which `error_groups` reads, and its helper `texts`.

-- The jobs, grouped by the first line of their error.
texts as (
  select p.subscription_id,
    split_part(ltrim(left(p.last_error, 200), E'\n'), E'\n', 1) as line,
    count(*) as jobs, max(p.id) as job_id,
    (array_agg(p.last_error order by p.id desc))[1] as error
  from {jobs} p
  where p.last_error is not null and p.state <> 'completed'
  group by 1, 2
),

-- Those groups, merged by their pattern. `line` is null if a merged group has several first lines.
similar_errors as (
  select t.subscription_id, sum(t.jobs)::bigint as jobs, max(t.job_id) as job_id,
    (array_agg(t.error order by t.job_id desc))[1] as error,
    case when count(*) = 1 then min(t.line) end as line,
    regexp_replace(
      t.line, '"[^"]*"|`[^`]*`|\S+@\S+|[[:xdigit:]-]{36}|\m\w*\d\w*', E'\n', 'g') as pattern
  from texts t
  group by t.subscription_id, pattern,
    -- The status code, which the pattern has replaced.
    substring(t.line from '(?i)(?:returned|answered|status|code|http):? (\d{1,3})\M')
  order by jobs desc, job_id desc
  limit 100
)
