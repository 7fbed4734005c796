-- Lets the core note that it has recorded the event which reports a job's discard or cancellation.
-- The event's id is stored in the job's row without a name, which outlasts a retry. An id that is
-- already stored stays.
--
-- Takes:
--   {job}           a row with `id` and `tenant`
--   {is_cancelled}  whether it is the cancel event
--   {event_id}
--
-- Gives an insert.
insert into {schema}.job_step as p
  (job_id, name, tenant, started_at, finished_at, check_at, discard_event_id, cancel_event_id)
values (
  {job}.id, '', {job}.tenant, now(), now(), {schema}.next_step_check(now()),
  case when not {is_cancelled} then {event_id} end,
  case when {is_cancelled} then {event_id} end)
on conflict on constraint a_step_is_stored_once do update
set discard_event_id = coalesce(p.discard_event_id, excluded.discard_event_id),
  cancel_event_id = coalesce(p.cancel_event_id, excluded.cancel_event_id)
