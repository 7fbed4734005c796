-- The filter of a page of jobs, which `job_list` applies. Each condition that is null matches any
-- job.
--
-- Takes:
--   {job}  a row with `id`, `event_seq`, `event_occurred_at`, `tenant` and `shown_columns`
--
-- Parameters:
--   :before_id       bigint       only jobs below this id
--   :states          text[]       stored states
--   :due             text         'now' or 'later'
--   :was_tried       boolean      whether the job has failed before and no step has suspended it
--   :subscription    text
--   :queue           text
--   :tenant          text
--   :rows_max        bigint       the size of the page; never null
--   :down_to_id      bigint       only jobs from this id on; see `job_scan_bound`
--   :subject         text         the subject of a delivery's event, the key of an enqueued job, or
--                                 the subject of one of the job's waits
--   :arguments_text  text         text in the arguments, ignoring case
--   :arguments_json  text         JSON that the arguments contain
--   :error           text         text in the error, ignoring case
--   :reasons         text[]       why the job or its last attempt has ended
--   :only_waiting    boolean      only jobs that a step has suspended; never null
--   :no_children     boolean      only jobs that no step has started
--   :since           timestamptz  the earliest end, or creation of an unfinished job
--   :until           timestamptz  the end of that range, exclusive
--
-- Gives conditions joined by `and`.
(:before_id is null or {job}.id < :before_id)
and (:down_to_id is null or {job}.id >= :down_to_id)
-- Names each state, so that the partitions of the other states are not read. Like the condition on
-- the due time, this neither casts nor computes anything per row, because most rows may fail it.
and (:states is null
  or {job}.state = 'pending' and 'pending' = any(:states)
  or {job}.state = 'running' and 'running' = any(:states)
  or {job}.state = 'completed' and 'completed' = any(:states)
  or {job}.state = 'discarded' and 'discarded' = any(:states)
  or {job}.state = 'cancelled' and 'cancelled' = any(:states))
and (:due is null
  or :due = 'later' and {job}.due_at > (select {now})
  or :due = 'now' and {job}.due_at <= (select {now}))
and (:was_tried is null
  or ({job}.finished_at is null
    and :was_tried = (({job}.attempt > 0 or {job}.last_error is not null)
      and not {is_suspended(job => {job})})))
and (not :only_waiting
  or ({job}.state = 'pending' and {job}.due_at > (select {now}) and {is_suspended(job => {job})}))
and (:since is null or coalesce({job}.finished_at, {job}.created_at) >= :since)
and (:until is null or coalesce({job}.finished_at, {job}.created_at) < :until)
and (:tenant is null or {job}.tenant = :tenant)
and ((:subscription is null and :queue is null)
  or {job}.subscription_id = any(array(
    select s.id
    from {schema}.subscription s
    where (:subscription is null or s.name = :subscription)
      and (:queue is null or s.queue = :queue))))
and (:subject is null
  or :subject = case
    when {job}.event_seq is null then {job}.key
    else (
      select e.subject::text
      from {schema}.event e
      where e.seq = {job}.event_seq and e.occurred_at = {job}.event_occurred_at
      limit 1)
  end
  -- With `exists`, the planner could read the steps of all jobs.
  or (
    select true
    from {schema}.job_step awaiting
    where awaiting.job_id = {job}.id and {waits_for_subject(step => awaiting, subject => :subject)}
    limit 1))
-- Only a child has a `place` in its group. `job_id > 0` is the predicate of the index
-- group_member_of_job, and `is true` keeps the planner from using group_member_in_order instead.
and (:no_children is not true
  or (
    select true
    from {schema}.group_member listed
    where listed.job_id = {job}.id and listed.job_id > 0 and (listed.place is not null) is true
    limit 1) is null)
and (:arguments_text is null
  or position(lower(:arguments_text) in lower({job}.arguments::text)) > 0)
and (:arguments_json is null or {job}.arguments @> :arguments_json::jsonb)
and (:reasons is null or ({reason_of(job => {job})})::text = any(:reasons))
and (:error is null or position(lower(:error) in lower({job}.last_error)) > 0)
