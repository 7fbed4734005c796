-- Enqueues a periodic job now, outside its schedule.
--
-- Parameters:
--   :name  text
--
-- Always one row: whether the periodic job exists, and the job's id, or null if its kind is not
-- declared.
with wanted as materialized (
  select p.id, p.name, p.arguments, s.id as kind_id,
    coalesce(p.priority, s.priority) as priority,
    {schema}.lane_of(s.id, s.lane_by, '', p.name, false) as lane_id,
    case when s.id is not null then nextval('{schema_in_literal}.job_id_seq') end as job_id,
    s.lane_on_failure is not null as in_order
  from {schema}.periodic p
  left join {schema}.subscription s
    on s.name = p.kind and s.source = 'enqueue' and s.deleted_at is null
  where p.name = :name
),

job as (
  insert into {schema}.job (
    id, due_at, created_at, subscription_id, origin, priority, tenant, arguments, idempotency_key,
    key, lane_id, place)
  select w.job_id, {now}, {now}, w.kind_id, 'enqueue', w.priority, '', w.arguments,
    gen_random_uuid(), w.name, w.lane_id, case when w.in_order then w.job_id end
  from wanted w
  where w.kind_id is not null
  returning id
),

-- Tells the job's lane that it has work.
called as (
  insert into {schema}.lane_call (subscription_id, lane_id, due_at)
  select w.kind_id, w.lane_id, {now}
  from wanted w
  where w.lane_id is not null
),

-- Makes the new job the schedule's last one.
noted as (
  update {schema}.periodic p
  set last_job_id = j.id, last_state = null, last_finished_at = null, last_error = null
  from wanted w, job j
  where p.id = w.id
)

select exists (select from wanted) as is_known, (select id from job) as job_id
