-- Reads the next 1,000 children of a group, and retries those that have failed. Children have no
-- event that retention could delete, so this needs no routing lock.
--
-- Parameters:
--   :group_id  bigint
--   :after_id  bigint  the `last_id` of the previous chunk, or 0
--
-- Indexes: a_job_joins_a_group_once, and the primary key of job_history. Always one row, whose
-- `last_id` is null after the last chunk. `lanes` are those of the retried jobs.
with chunk as materialized (
  select m.job_id, m.ended_as
  from {schema}.group_member m
  where m.group_id = :group_id and m.job_id > :after_id
  order by m.job_id limit 1000
),

-- Gives the CTE `retried`. In the condition, `h` is a job in the history, and `s` its subscription.
{retry_jobs(
  which => h.id = any(array(select c.job_id from chunk c where c.ended_as is not null))
    and s.deleted_at is null
    and {reason_of(job => h)} <> 'erased')}

-- `having` makes `last_id` null unless the chunk is full.
select (select max(c.job_id) from chunk c having count(*) = 1000) as last_id,
  array(select distinct r.lane_id from retried r where r.lane_id is not null) as lanes
