-- Reads every JSON document that the errors and results of jobs could quote: their payloads, the
-- events that they have waited for, their results and logs. Also lists their neighbours, the other
-- jobs of the calls in which they failed, and their descendants. `is_complete` is false if
-- something that they could quote is unknown.
--
-- Parameters:
--   :ids             bigint[]  the jobs
--   :bytes_max       integer   the largest size of a document as text
--   :neighbours_max  integer   the most neighbours, and the most descendants, to list for a job
--
-- Indexes: the primary keys of job, job_history, job_step, subscription and event, and
-- job_attempt_of_job, one probe per job; a_group_name_is_unique and a_job_joins_a_group_once.
--
-- No row for a job of which a payload, step or log is too large, not JSON, or gone.
select w.id, w.arguments, e.data, coalesce(e.headers, w.headers) as headers,
  array(
    select s.output -> 'data'
    from {schema}.job_step s
    where s.job_id = w.id and {has_heard_event(step => s)}) as data_of_waits,
  array(
    select s.output -> 'headers'
    from {schema}.job_step s
    where s.job_id = w.id and {has_heard_event(step => s)}) as headers_of_waits,
  array(
    select s.output
    from {schema}.job_step s
    where s.job_id = w.id
      and s.name <> ''
      and not {has_heard_event(step => s)})
  -- A log's lines have no fields, but may quote those of its other values.
  || array(
    select l.data
    from {schema}.log_entry l
    where l.job_id = w.id and jsonb_typeof(l.data) in ('object', 'array')) as of_steps,
  (select s.output from {schema}.job_step s where s.job_id = w.id and s.name = '') as progress,
  case when not o.is_large then w.output end as output,
  n.neighbours,
  coalesce(d.ids, '{}') as descendants,
  (o.is_large
    or cardinality(n.neighbours) > :neighbours_max
    or cardinality(d.ids) > :neighbours_max
    or d.has_lost_one
    or e.headers ? 'postrider-erased'
    or a.has_forgotten_steps
    -- A sink that is unreachable gives one error to all jobs of its call, and lists no neighbours.
    or a.was_unreached
    or a.attempts > 1000
    -- The attempt that would name the neighbours has expired, or stayed behind in a move.
    or w.attempt > 0 and w.last_error is not null and a.attempts = 0
    -- Nothing records with which others a job of a batch succeeded, or failed under an older
    -- program.
    or (select u.batch_max from {schema}.subscription u where u.id = w.subscription_id) is not null
      and (a.has_unlisted_failure
        or w.output is not null
        or (
          select true
          from {schema}.job_step s
          where s.job_id = w.id and (s.name <> '' or s.output is not null)
          limit 1)))
    is not true as is_complete
from (select distinct unnest(:ids) as id) asked
cross join lateral {find_job(id => asked.id)} w
left join {schema}.event_at(w.event_seq, w.event_occurred_at) e on true
cross join lateral (
  select case
    when pg_column_size(w.output) > :bytes_max then true
    else octet_length(w.output::text) > :bytes_max
  end is true) o(is_large)
cross join lateral (
  select count(*) as attempts,
    bool_or(t.report ? 'forgotten_steps') as has_forgotten_steps,
    bool_or(t.outcome in ('retry', 'discarded') and t.report -> 'neighbours' is null)
      as has_unlisted_failure,
    bool_or(t.outcome = 'snoozed' and t.error is not null
      and coalesce(t.report - 'steps' - 'passed_by' - 'unfinished', '{}') = '{}') as was_unreached,
    array_agg(distinct t.report -> 'neighbours') filter (where t.report ? 'neighbours') as calls
  from (select * from {schema}.job_attempt t where t.job_id = w.id limit 1001) t) a
cross join lateral (
  select array(
    select i
    from (
      select generate_series((run ->> 0)::bigint, (run ->> 1)::bigint) as i
      from unnest(a.calls) runs
      cross join jsonb_array_elements(runs) run) listed
    where i <> w.id
    limit :neighbours_max + 1)) n(neighbours)
cross join lateral (
  with recursive family(id, is_lost) as (
    select w.id, false
    union all
    select c.*
    from family f
    cross join lateral (
      -- A child that has ended without an output or an error was erased.
      select m.job_id, m.output is null and coalesce(m.error, '[erased]') = '[erased]'
        and (select true from {schema}.job j where j.id = m.job_id) is null
      from {schema}.job_step s
      cross join lateral (
        select m.*
        from {schema}.group_member m
        where m.group_id = (
          select g.id from {schema}.job_group g where g.tenant = s.tenant and g.name = s.subject)
        limit :neighbours_max + 1) m
      where s.job_id = f.id and s.kind = 'children'
      limit :neighbours_max + 1) c
  )
  select array_agg(f.id) as ids, bool_or(f.is_lost) as has_lost_one
  from (select * from family where id <> w.id limit :neighbours_max + 1) f) d
where (w.event_seq is null or e.seq is not null and e.body is null)
  and (
    select sum(s.bytes) > :bytes_max
      or bool_or({has_heard_event(step => s)}
        and (s.output ? 'body' or s.output -> 'headers' ? 'postrider-erased'))
    from {schema}.job_step s
    where s.job_id = w.id) is not true
  and (
    select l.bytes_so_far > :bytes_max
    from {schema}.log_entry l
    where l.job_id = w.id
    order by l.number desc limit 1) is not true
  -- Checks the stored size first because it is cheap to know, and then the text, because the stored
  -- value may be compressed.
  and case
    when coalesce(pg_column_size(w.arguments), 0)
      + coalesce(pg_column_size(e.data), 0) <= :bytes_max
      then octet_length(concat(w.arguments, e.data)) <= :bytes_max
  end
