-- Lists the cycles of parents that wait for each other for ever. For example, parent A waits for a
-- child that is behind parent B in an ordered lane, while B waits for a child that is behind A. The
-- job that is behind may also be a later descendant. `jobs` has the parents of one cycle, and
-- `lasts_ms` is the time since the last of them began to wait.
--
-- Of each group of children, it looks only at `awaited_job_id`, a member that was unfinished at the
-- group's last check. Once all children that can run have ended, that member is one that cannot.
--
-- Parameters:
--   :limit  bigint  the maximum number of cycles
--
-- Indexes: job_group_closed, for the oldest 1,000; job_pkey, job_step_of_children,
-- a_step_is_stored_once and job_place_in_lane, one probe for each of those.
with recursive
-- Each waiting parent, with the job on which it depends. That is the first job in its child's
-- ordered lane, or else the child itself.
waits as materialized (
  select step.job_id as parent, step.started_at, coalesce(ahead.id, child.id) as awaited
  from (
    select *
    from {schema}.job_group g
    where g.finished_at is null and g.closed_at is not null
    order by g.id
    limit 1000) g
  cross join lateral (
    select j.id, j.lane_id, j.place
    from {schema}.job j
    where j.id = g.awaited_job_id and g.type = 'postrider.children' and g.cancelled_at is null
    limit 1) child
  cross join lateral (
    select s.job_id, s.started_at, s.finished_at
    from {schema}.job_step s
    where s.kind = 'children' and s.subject = g.name
    limit 1) step
  left join lateral (
    select j.id
    from {schema}.job j
    where j.lane_id = child.lane_id and j.place is not null and child.place is not null
    order by j.place, j.id
    limit 1) ahead on true
  where step.finished_at is null
    -- The parent has no other open sleep or wait, which could win a race against the children.
    -- `is true` keeps the planner from choosing a partial index of `job_step`.
    and (
      select true
      from {schema}.job_step other
      where other.job_id = step.job_id
        and (other.finished_at is null and other.kind is distinct from 'children') is true
      limit 1) is null
),

-- The chains of up to 20 parents, each of which depends on the next. A chain starts at its lowest
-- id, so that each cycle is found once.
paths as (
  select array[w.parent] as jobs, w.awaited, w.started_at from waits w
  union all
  select p.jobs || w.parent, w.awaited, greatest(p.started_at, w.started_at)
  from paths p
  join waits w on w.parent = p.awaited
  where w.parent > p.jobs[1] and w.parent <> all(p.jobs) and cardinality(p.jobs) < 20
)

-- A chain that leads back to its start is a cycle.
select distinct on (p.jobs[1]) p.jobs,
  (extract(epoch from greatest(now() - p.started_at, '0')) * 1000)::bigint as lasts_ms
from (select * from paths limit 20000) p
where p.awaited = p.jobs[1]
order by p.jobs[1], p.jobs
limit :limit
