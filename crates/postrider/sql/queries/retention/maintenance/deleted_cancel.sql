-- Cancels the pending jobs of deleted subscriptions, and asks their running jobs to stop.
--
-- Parameters:
--   :jobs_max  bigint
--
-- Index: job_next, one range per deleted subscription.
with
-- Locks the jobs that have not been dealt with yet.
locked as materialized (
  select j.id, j.state, j.batch_size
  from {schema}.subscription s
  join lateral (
    select id, state, cancel_requested_at, batch_size
    from {schema}.job j
    where j.subscription_id = s.id
      and (j.state = 'pending' or j.cancel_requested_at is null)
    order by j.priority, j.due_at, j.id
    limit :jobs_max
    for no key update skip locked) j on true
  where s.deleted_at is not null
  limit :jobs_max
),

-- Of the locked rows, all single jobs and at most 100 batches.
chosen as materialized (
  select *
  from locked
  where batch_size is null
  union all
  (select * from locked where batch_size is not null limit 100)
),

-- Deletes the pending jobs.
deleted as (
  delete from {schema}.job j
  where j.id = any(array(select id from chosen where state = 'pending'))
    and j.state = 'pending'
  returning j.*
),

-- Asks the running jobs to stop.
asked_to_stop as (
  update {schema}.job j
  set cancel_requested_at = now(), ended_because = 'deleted'
  where j.id = any(array(select id from chosen where state = 'running'))
    and j.state = 'running'
),

-- Writes the deleted jobs to the history. Their lanes are not woken, because nothing claims there.
in_history as (
  {end_jobs(
    jobs => deleted,
    state => 'cancelled',
    at => {now},
    reason => 'deleted',
    error => coalesce(j.last_error, 'the subscription was deleted'))}
)

-- The caller runs this again if `looked_at` reaches `:jobs_max`. Cancelling a batch ends only its
-- first job and splits off the others, so any batch makes `looked_at` that large.
select (select count(*) from deleted) as cancelled,
  (select case when count(batch_size) > 0 then :jobs_max else count(*) end from chosen) as looked_at
