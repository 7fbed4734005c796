-- Reads what redaction needs to hide private values in the errors and results of some jobs: the
-- JSON documents that those could quote. These are the jobs' payloads, the events that have ended
-- their waits, their results and their logs.
--
-- An error may also quote the documents of other jobs, whose ids are returned too. A job's
-- *neighbours* are the other jobs of the calls in which it failed. Its *descendants* are its
-- children, and theirs.
--
-- `is_complete` is false if something that a job could quote is unknown.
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
select j.id, j.arguments, e.data, coalesce(e.headers, j.headers) as headers,

  -- The documents of its waits, steps and log. The row of `job_step` without a name is no step: its
  -- `output` is the job's progress.
  array(
    select s.output -> 'data'
    from {schema}.job_step s
    where s.job_id = j.id and {has_heard_event(step => s)}) as data_of_waits,
  array(
    select s.output -> 'headers'
    from {schema}.job_step s
    where s.job_id = j.id and {has_heard_event(step => s)}) as headers_of_waits,
  array(
    select s.output
    from {schema}.job_step s
    where s.job_id = j.id
      and s.name <> ''
      and not {has_heard_event(step => s)})
  -- Of its log, only objects and arrays are documents. A line of text has no fields, though it
  -- may quote theirs.
  || array(
    select l.data
    from {schema}.log_entry l
    where l.job_id = j.id and jsonb_typeof(l.data) in ('object', 'array')) as of_steps,
  (select s.output from {schema}.job_step s where s.job_id = j.id and s.name = '') as progress,
  case when not output_size.is_large then j.output end as output,

  nearby.neighbours,
  coalesce(offspring.ids, '{}') as descendants,

  -- `is_complete`: none of these reasons for an unknown document applies. A reason that is null
  -- does not apply, hence `is not true`.
  (output_size.is_large
    or cardinality(nearby.neighbours) > :neighbours_max
    or cardinality(offspring.ids) > :neighbours_max
    or offspring.has_lost_one
    or e.headers ? 'postrider-erased'
    or tried.has_forgotten_steps
    -- A sink that is unreachable gives one error to all jobs of its call, and lists no neighbours.
    or tried.was_unreached
    or tried.attempts > 1000
    -- The attempt that would name the neighbours has expired, or stayed behind in a move.
    or (j.attempt > 0 and j.last_error is not null and tried.attempts = 0)
    -- With batches, nothing lists the neighbours of a successful call, or of a call that failed
    -- under an older release.
    or ((select u.batch_max from {schema}.subscription u where u.id = j.subscription_id) is not null
      and (tried.has_unlisted_failure
        or j.output is not null
        or (
          select true
          from {schema}.job_step s
          where s.job_id = j.id and (s.name <> '' or s.output is not null)
          limit 1))))
    is not true as is_complete
from (select distinct unnest(:ids) as id) asked
cross join lateral {find_job(id => asked.id)} j
left join {schema}.event_at(j.event_seq, j.event_occurred_at) e on true

-- Whether the job's output is too large.
cross join lateral (
  select case
    when pg_column_size(j.output) > :bytes_max then true
    else octet_length(j.output::text) > :bytes_max
  end is true) output_size(is_large)

-- What up to 1,001 of its attempts report; more than 1,000 make the result incomplete. `calls` has
-- the neighbours in each call.
cross join lateral (
  select count(*) as attempts,
    bool_or(a.report ? 'forgotten_steps') as has_forgotten_steps,
    bool_or(a.outcome in ('retry', 'discarded') and a.report -> 'neighbours' is null)
      as has_unlisted_failure,
    -- An unreachable sink snoozes the job with an error, and reports at most notes on steps.
    bool_or(a.outcome = 'snoozed' and a.error is not null
      and coalesce(a.report - 'steps' - 'passed_by' - 'unfinished', '{}') = '{}') as was_unreached,
    array_agg(distinct a.report -> 'neighbours') filter (where a.report ? 'neighbours') as calls
  from (select * from {schema}.job_attempt a where a.job_id = j.id limit 1001) a) tried

-- Its neighbours. A report lists them as ranges of ids, each with its first and its last.
cross join lateral (
  select array(
    select neighbour_id
    from (
      select generate_series((id_range ->> 0)::bigint, (id_range ->> 1)::bigint) as neighbour_id
      from unnest(tried.calls) id_ranges
      cross join jsonb_array_elements(id_ranges) id_range) listed
    where neighbour_id <> j.id
    limit :neighbours_max + 1)) nearby(neighbours)

-- Its descendants, and whether one of them was erased.
cross join lateral (
  with recursive family(id, is_lost) as (
    select j.id, false
    union all
    select c.*
    from family f
    cross join lateral (
      -- A child that has ended without an output or an error was erased.
      select m.job_id, m.output is null and coalesce(m.error, '[erased]') = '[erased]'
        and (select true from {schema}.job unfinished where unfinished.id = m.job_id) is null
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
  from (select * from family where id <> j.id limit :neighbours_max + 1) f) offspring

-- The job's event, if it has one, still exists and is JSON: only other payloads have a `body`.
where (j.event_seq is null or (e.seq is not null and e.body is null))
  -- Its steps are small enough, and the events of its waits are JSON and not erased. This subquery
  -- and the next look for the opposite, and are null for a job without steps or without a log.
  and (
    select sum(s.bytes) > :bytes_max
      or bool_or({has_heard_event(step => s)}
        and (s.output ? 'body' or s.output -> 'headers' ? 'postrider-erased'))
    from {schema}.job_step s
    where s.job_id = j.id) is not true
  -- Its log is small enough.
  and (
    select l.bytes_so_far > :bytes_max
    from {schema}.log_entry l
    where l.job_id = j.id
    order by l.number desc limit 1) is not true
  -- Its payload is small enough. The stored size is checked first because it is cheap to know, and
  -- then the text, because the stored value may be compressed.
  and case
    when coalesce(pg_column_size(j.arguments), 0)
      + coalesce(pg_column_size(e.data), 0) <= :bytes_max
      then octet_length(concat(j.arguments, e.data)) <= :bytes_max
  end
