-- Enqueues a periodic job now, outside its schedule.
--
-- Parameters:
--   :name  text
--
-- Always one row: whether the periodic job exists, and the job's id, or null if its kind is not
-- declared.
with wanted as materialized (
  select p.id, named.key, p.arguments, s.id as kind_id,
    coalesce(p.priority, s.priority) as priority,
    {schema}.lane_of(s.id, s.lane_by, '', named.key, is_batched => false) as lane_id,
    case when s.id is not null then nextval('{schema_in_literal}.job_id_seq') end as job_id,
    s.lane_on_failure is not null as in_order
  from {schema}.periodic p
  left join {schema}.subscription s
    on s.name = p.kind and s.source = 'enqueue' and s.deleted_at is null
  cross join lateral (select {key_of_periodic(periodic => p, kind => s)} as key) named
  where p.name = :name
),

{add_jobs(
  source => wanted w where w.kind_id is not null,
  id => w.job_id,
  subscription_id => w.kind_id,
  origin => 'enqueue',
  priority => w.priority,
  tenant => '',
  created_at => {now},
  arguments => w.arguments,
  idempotency_key => gen_random_uuid(),
  key => w.key,
  lane_id => w.lane_id,
  place => case when w.in_order then w.job_id end)},

-- Makes the new job, which `add_jobs` gives as `added`, the periodic job's latest.
noted as (
  update {schema}.periodic p
  set last_job_id = j.id, last_state = null, last_finished_at = null, last_error = null
  from wanted w, added j
  where p.id = w.id
)

select exists (select from wanted) as is_known, (select id from added) as job_id
