-- Tells the core about steps: whether the event that reports a job's discard, or its cancellation,
-- has already been recorded. The part `note_end_event` stores the event's id in the job's row
-- without a name.
--
-- Takes:
--   {job}           a row with `id`
--   {is_cancelled}  whether the cancel event is meant
--
-- Gives a condition.
exists (
  select from {schema}.job_step p
  where p.job_id = {job}.id
    and p.name = ''
    and case when {is_cancelled} then p.cancel_event_id else p.discard_event_id end is not null)
