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
join {schema}.subscription s on s.id = g.subscription_id
order by g.jobs desc, g.job_id desc
