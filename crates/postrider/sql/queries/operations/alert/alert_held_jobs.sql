-- Lists the subscriptions and kinds with held jobs. A job is held when a run differs from its
-- earlier ones; see `functions/steps/step_record.sql`. A job is left out if it only needs a
-- workflow version that a running worker has.
--
-- Parameters:
--   :count_max  bigint   the most held jobs to read
--   :limit      integer
--
-- Indexes: job_step_held; job_pkey, one probe per job.
--
-- One row per subscription. `job_id` is its oldest held job, and `lasts_ms` the time since the
-- first difference was found. `is_cut` says that `:count_max` was reached.
with held as materialized (
  select s.job_id, (s.hold -> 'needed_version')::integer as needed_version,
    (s.hold ->> 'found_at')::timestamptz as found_at,
    (select j.subscription_id from {schema}.job j where j.id = s.job_id) as subscription_id
  from {schema}.job_step s
  where s.hold is not null
  order by s.job_id
  limit :count_max
),

grouped as materialized (
  select h.subscription_id, h.needed_version, count(*) as jobs, min(h.job_id) as job_id,
    min(h.found_at) as found_at
  from held h
  group by h.subscription_id, h.needed_version
)

select owner.name as subscription, sum(g.jobs)::bigint as jobs, min(g.job_id) as job_id,
  max(g.needed_version) as needed_version,
  (select count(*) from held) = :count_max as is_cut,
  (extract(epoch from greatest({now} - min(g.found_at), '0')) * 1000)::bigint as lasts_ms
from grouped g
join {schema}.subscription owner on owner.id = g.subscription_id
where not {has_worker_of_version(subscription => g.subscription_id, version => g.needed_version)}
group by owner.name
order by owner.name
limit :limit
