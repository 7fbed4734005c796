-- Generated for readers by the test `generated_sql`. Edit, in `queries`:
--   lease/lease_running.sql
--   job/job_countable.sql
--   job/job_counts.sql

-- First part: the rows of running jobs, found through their leases. $1 limit of the ids looked up, which
-- include those of a batch's other jobs. Index: job_pkey. There may be more if `leased` has $1 + 1 rows.
with leased as materialized (
  select l.session_id, l.token, unnest(l.job_ids) as id from "postrider".lease l limit $1 + 1
), running as materialized (
  select l.session_id, j.* from leased l cross join lateral (
    select j.id, j.subscription_id, j.due_at, j.started_at, coalesce(j.batch_size, 1) as jobs from "postrider".job j
    where j.id = l.id and j.lease_token = l.token limit 1) j
),
-- Middle part: whether waiting jobs can be counted without reading their rows, which is ten times
-- cheaper: as the entries of job_next, less the running ones. That is a lower bound if all running
-- jobs are known, and exact if there is no batch either. Index: job_batches. Always one row.
by_index as materialized (
  select r.is_whole as is_bound, r.is_whole and (
    select j.id from "postrider".job j where j.batch_size is not null order by j.id desc limit 1) is null as is_exact
  from (select count(*) <= $1 as is_whole from leased) r
),
-- Last part: the number of jobs in displayed states. At most $1 + 1 rows are read for each. Where no
-- index separates two states or finds a subscription's jobs, $6 are, and `is_cut` says that there may be more.
-- $2 clock shift in microseconds; $3 subscription, $4 queue and $5 states, each null for any.
-- Indexes: job_next, job_discarded_of_subscription, the primary key of job_history.
-- One row per state.
interest as materialized (
  select s.id from "postrider".subscription s
  where ($3 is null or s.name = $3) and ($4 is null or s.queue = $4)
), later as materialized (
  select count(*) as jobs, count(*) filter (where j.was_tried) as tried from (
    select j.was_tried from interest s cross join generate_series(1, 4) p(priority) cross join lateral (
      select (j.attempt > 0 or j.last_error is not null) and ((select max(x.job_id) from "postrider".job_step x) is null
        or (select true from "postrider".job_step x where x.job_id = j.id and x.finished_at is null
          and x.due_at between now() + $2 * interval '1 microsecond' and j.due_at + interval '1 second' limit 1) is null) as was_tried
      from "postrider".job j
      where j.subscription_id = s.id and j.priority = p.priority and j.state = 'pending'
        and j.due_at > now() + $2 * interval '1 microsecond'
      order by j.due_at, j.id limit (select $6)) j
    limit $6) j
), started as materialized (
  select coalesce(sum(r.jobs), 0) as jobs, count(*) filter (where r.due_at <= now() + $2 * interval '1 microsecond') as due
  from running r where r.subscription_id in (select id from interest)
), indexed as materialized (
  select count(*) - (select due from started) as jobs from (
    select from interest s cross join generate_series(1, 4) p(priority) cross join lateral (
      select from "postrider".job j
      where j.subscription_id = s.id and j.priority = p.priority and j.due_at <= now() + $2 * interval '1 microsecond'
      order by j.due_at desc limit (select $1 + 1 + due from started)) j
    limit (select $1 + 1 + due from started)) j
)
select * from (
  select 'pending' as state, case when b.is_exact or b.is_bound and indexed.jobs > $1 then indexed.jobs else (
      select coalesce(sum(coalesce(j.batch_size, 1)), 0) from (
        select j.batch_size from interest s cross join generate_series(1, 4) p(priority) cross join lateral (
          select j.batch_size from "postrider".job j
          where j.subscription_id = s.id and j.priority = p.priority and j.state = 'pending'
            and j.due_at <= now() + $2 * interval '1 microsecond'
          order by j.due_at desc, j.id desc limit (select $1 + 1)) j
        limit $1 + 1) j) end as jobs, false as is_cut
  from by_index b, indexed
  union all
  select 'scheduled', jobs - tried, jobs = $6 from later
  union all
  select 'retryable', tried, jobs = $6 from later
  union all
  select 'running', jobs, (select count(*) > $1 from leased) from started
  union all
  select 'completed', coalesce(sum(h.jobs) filter (where h.subscription_id in (select id from interest)), 0), count(*) = $6 from (
    select h.subscription_id, coalesce(h.batch_size, 1) as jobs from "postrider".job_history h
    where h.state = 'completed' order by h.id desc limit (select $6)) h
  union all
  select 'discarded', count(*), false from (
    select from interest s cross join lateral (
      select from "postrider".job_discarded h
      -- A range, so that only job_discarded_of_subscription has this order.
      where h.subscription_id between s.id and s.id and h.state = 'discarded'
      order by h.subscription_id, h.id limit (select $1 + 1)) h
    limit $1 + 1) h
  union all
  select 'cancelled', count(*) filter (where h.state = 'cancelled' and h.subscription_id in (select id from interest)),
    count(*) = $6
  from (select h.state, h.subscription_id from "postrider".job_discarded h order by h.id desc limit (select $6)) h) counted
where $5 is null or counted.state = any($5)
