-- Counts what an operator should know before retrying some jobs by id. The columns are those of
-- `bulk_retry_risks`, which describes them. The last five concern jobs that are selected by a
-- filter, and are constants here.
--
-- Parameters:
--   :ids  bigint[]  the jobs
--
-- Indexes: a_step_is_stored_once, the primary key of job_discarded, and those of `step_of_child`.
-- Always one row.
select events.*, ends.*,
  (
    select count(*) from unnest(:ids) i(id) where {has_parent_moved_on(job => i.id)}
  ) as left_children,
  {risky_children(parents => (select unnest(:ids) as id))} as risky_children,
  0::bigint as left_out, 0::bigint as cancelled, 0::bigint as scheduled,
  false as is_partial, false as is_cut
from (
  select count(s.discard_event_id) as discard_events, count(s.cancel_event_id) as cancel_events
  from {schema}.job_step s
  where s.job_id = any(:ids) and s.name = '') events
cross join (
  select {end_risks(job => h)}
  from {schema}.job_discarded h
  where h.id = any(:ids) and {reason_of(job => h)} not in ('erased', 'moved')) ends
