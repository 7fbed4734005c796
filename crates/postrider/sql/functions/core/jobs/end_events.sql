-- *End events*: the discard event and the cancel event that a subscription or job kind may declare.
-- Each repeats the payload of the job that has ended, and says in its headers why.
--
-- The trigger `follow_discard` in `seams/job_ends.sql` records them.

-- Returns the headers of a discard event. The error and the steps are cut to fit into 8 KiB.
create or replace function {schema}.discard_headers(job_id bigint, handled_by text, error text)
  returns jsonb language plpgsql stable as $$
begin
  -- If the job failed in one call with other jobs, the error may quote their payloads. Erasing one
  -- of those would not find the quote in this event, so the error is replaced by a neutral text.
  -- `neighbours` has the ranges of ids in that call: for the job 7 alone, it would be `[[7, 7]]`.
  if exists (
    select from {schema}.job_attempt a
    where a.job_id = discard_headers.job_id
      and a.error = discard_headers.error
      and a.report -> 'neighbours' <> jsonb_build_array(array[a.job_id, a.job_id]))
  then
    error := 'failed in a call with other jobs; see the job for its error';
  end if;

  return jsonb_build_object(
    'postrider-discarded-job', job_id::text,
    'postrider-discarded-from', handled_by,
    'postrider-error', btrim(regexp_replace(
      left(split_part(error, E'\n', 1), 500), E'[\\u0001-\\u001f\\u007f-\\u009f]', ' ', 'g')))
    || {schema}.step_headers(job_id);
end
$$;

-- Records the discard or cancel event of the job `j`, which has just been discarded or cancelled,
-- if its subscription has such an event. A job gets at most one of each, however often it is
-- retried.
create or replace function {schema}.record_end_event(j {schema}.job_history) returns void
  language plpgsql as $$
declare
  is_cancelled boolean := j.state = 'cancelled';
  -- The subscription's name, and the type of the event to record.
  declared record;
  -- The event that the job delivered. All its fields are null for an enqueued job.
  original {schema}.event;
  recorded uuid;
begin
  select s.name, case when is_cancelled then s.cancel_event else s.discard_event end as type
  into declared
  from {schema}.subscription s
  where s.id = j.subscription_id;

  if declared.type is null or {has_end_event(job => j, is_cancelled => is_cancelled)} then
    return;
  elsif j.event_seq is not null then
    -- The job delivered an event. If that is itself an end event, no further one is recorded,
    -- because that could go on for ever. Nor is one if the event is erased or gone.
    select * into original from {schema}.event_at(j.event_seq, j.event_occurred_at);
    if not found
      or original.headers ?| '{postrider-discarded-job,postrider-cancelled-job,postrider-erased}'
    then
      return;
    end if;
  end if;

  -- The arguments are the type, subject, key, tenant, data, body, content type and headers. They
  -- come from the job's event, or from the job itself if it was enqueued.
  recorded := {schema}.record_own(
    declared.type,
    coalesce(original.subject, j.key, 'job:' || j.id),
    coalesce(original.key, j.key, 'job:' || j.id),
    j.tenant,
    coalesce(original.data, j.arguments),
    original.body,
    original.content_type,
    jsonb_build_object('postrider-reason', {reason_of(job => j)}) || case
      when is_cancelled then
        jsonb_build_object(
          'postrider-cancelled-job', j.id::text,
          'postrider-cancelled-from', declared.name)
        || {schema}.step_headers(j.id)
      else {schema}.discard_headers(j.id, declared.name, j.last_error)
    end);

  {note_end_event(job => j, is_cancelled => is_cancelled, event_id => recorded)};
end
$$;
