-- A job's steps in the order in which they finished, and the row with its progress and record.
--
-- Parameters:
--   :job_id     bigint
--   :bytes_max  bigint  the most bytes of all results; the largest results are omitted to fit
--   :only       text    the one step whose result is wanted, whatever its size; or null
--
-- Indexes: a_step_is_stored_once, job_pkey, and the unique name of a group.
select s.name, s.started_at, s.finished_at, s.bytes, s.is_omitted, s.kind,

  -- From the row without a name. A cancel event's id of only zeros stands for no event.
  s.discard_event_id,
  nullif(s.cancel_event_id, repeat('0', 32)::uuid) as cancel_event_id,
  s.first_version, s.highest_version, s.differences, s.hold,
  {unseen_failures(record => s)} as unseen_failures,
  s.has_dropped_output is true as has_dropped_output,

  -- Failures and children. `has_lost` marks a step that was finished before its children had ended,
  -- because its branch lost a race.
  coalesce(s.failures, 0) as failures,
  s.is_handled is true as is_handled,
  s.kind = 'children' and s.is_handled and (
    select g.finished_at is null or g.finished_at > s.finished_at
    from {schema}.job_group g
    where g.tenant = s.tenant and g.name = s.subject) as has_lost,

  -- What a sleep, a wait or a condition waits for.
  case when s.shows_wait then s.due_at end as deadline,
  case when s.shows_wait then s.type end as type,
  case when s.shows_wait then s.subject end as subject,
  case when s.kind is null then s.since end as since,
  case when s.kind = 'condition' then s.since end as checked_at,
  s.selection ->> 'filter' as filter,
  s.selection -> 'without_tenant' is not distinct from 'true' as without_tenant,

  -- The result.
  coalesce(s.output, 'null') <> 'null' as has_output,
  case when s.kind = 'failure' then s.output ->> 'error' end as error,
  case when s.selection ? 'is_race' then s.output ->> 'winner' end as winner,
  case when not s.is_omitted then s.output end as output,

  not exists (select from {schema}.job j where j.id = :job_id) as has_job_ended
from (
  select *,
    -- With `:only`, the results of all other steps are omitted. Without it the comparison is null,
    -- and results are included from the smallest up, until they exceed the limit.
    coalesce(name <> :only, sum(bytes) over (order by bytes, name) > :bytes_max) as is_omitted,
    -- The deadline, type and subject of the other kinds are internal.
    kind is null or kind = 'condition' as shows_wait
  from {schema}.job_step
  where job_id = :job_id) s
order by s.finished_at, s.started_at, s.name
