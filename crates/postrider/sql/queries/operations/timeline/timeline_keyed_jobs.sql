-- Lists the newest jobs that were enqueued with a key, for a timeline. A child is left out if its
-- parent has the same key, or delivers an event with that subject, because the timeline then shows
-- the child as a step of the parent. `is_cut` says that `:scan_max` was reached.
--
-- Parameters:
--   :key       text
--   :tenant    text    null for all
--   :before    bigint  only jobs with a lower id
--   :scan_max  bigint  the most jobs to read, in no order
--   :rows_max  bigint
--
-- Indexes: job_of_key and job_history_of_key. Always one row.
with keyed as materialized (
  select j.id
  from {schema}.job j
  where j.key = :key and j.event_seq is null and (:tenant is null or j.tenant = :tenant)
  union all
  select h.id
  from {schema}.job_history h
  where h.key = :key and h.event_seq is null and (:tenant is null or h.tenant = :tenant)
  limit :scan_max
)

select (select count(*) from keyed) = :scan_max as is_cut,
  array(
    select k.id
    from (select id from keyed where id < :before order by id desc offset 0) k
    -- The subquery is true for a child that is left out, and null for a job that is no child.
    where (
      select :key = case
        when parent.event_seq is null then parent.key
        else (
          select e.subject::text
          from {schema}.event_at(parent.event_seq, parent.event_occurred_at) e)
      end
      from ({step_of_child(child => k.id)}) step
      cross join lateral {find_job(id => step.parent_id)} parent) is not true
    order by k.id desc limit :rows_max) as job_ids
