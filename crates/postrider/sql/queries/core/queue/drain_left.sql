-- Counts what is left of the work that existed when a *drain* began, which is an operator's wait
-- for that work. `events` counts the events that are not fanned out, except poisoned ones, and
-- `jobs` the unfinished jobs.
--
-- Parameters:
--   :subscription  text    whose jobs to count, or null for any
--   :queue         text    whose jobs to count, or null for any
--   :last_seq      bigint  the last event to count
--   :last_job_id   bigint  the last job to count
--   :count_max     bigint  a count above this is a lower bound
--
-- Indexes: owed_pkey from the watermark, fanout_failure_pkey from its start, job_next.
-- Always one row.
with {watermark_checkpoint},

chosen as materialized (
  select s.id
  from {schema}.subscription s
  where (:subscription is null or s.name = :subscription)
    and (:queue is null or s.queue = :queue)
)

select
  (select count(*)
   from (
     select from {schema}.owed o
     where o.seq > (select seq from watermark) and o.seq <= :last_seq
     order by o.seq limit :count_max + 1) o)
  + (select count(*)
     from (
       select from {schema}.fanout_failure f
       where f.seq <= :last_seq and f.poisoned_at is null
       limit :count_max + 1) f) as events,
  (select least(c.jobs, :count_max + 1)
   from (
     {count_jobs(
       for_each => chosen s,
       which => j.subscription_id = s.id and j.id <= :last_job_id,
       rows_max => :count_max + 1)}) c) as jobs
