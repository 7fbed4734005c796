-- Tells when each loop of an engine next has work, including the loops of schedules, replays, waits
-- and groups. The core reads that in statements such as `engine_poll`, and a fleet when it checks a
-- database for work.
--
-- Takes:
--   {sinks}                      the sinks that the process delivers to, a text[]
--   {is_registered}              whether it has a handler for the subscription `s`
--   {is_left_to_others} = false  whether only another process may run the jobs of `s`
--   {relays}                     whether it runs a relay
--   {watermark}                  a query for the seq above which events may be owed
--   {with_others}                whether `active` and `next_job` include the subscriptions of other
--                                processes
--
-- Gives the CTE `due_work (condition, at)`, and the CTEs of the parts `ordered_types` and
-- `next_job`.
--
-- Indexes: those of the part `next_job`; owed_pkey from the watermark; schedule_due; job_to_expire.
{ordered_types},

-- The process runs a subscription's jobs if it delivers to its sink, or has its handler. A custom
-- sink is stored as 'webhook', with its real name in `custom_sink`.
{next_job(
  is_own => coalesce(nullif(s.sink, 'webhook'), s.custom_sink, s.sink) = any({sinks})
      and not {is_left_to_others}
    or {is_registered},
  with_others => {with_others})},

-- Each kind of work, its `condition`, with the time from which it is due. If there is no such work,
-- the row is missing or its time is null. `engine/loops.rs` says which loop each condition starts.
due_work(condition, at) as (
  select 'due_job', min(j.at)
  from next_job j
  where j.is_own

  union all

  select 'owed_event', now()
  from (
    select from {schema}.owed o
    where o.seq > ({watermark})
    order by o.seq limit 1) o
  where {relays}

  union all

  select 'failed_fanout', min(f.retry_at)
  from {schema}.fanout_failure f
  where {relays} and f.poisoned_at is null

  union all

  select 'unblocked_event', now()
  from ({unblocked_events(types => ordered_types, keys_max => 1)}) u
  where {relays}

  union all

  select 'periodic_tick', min(p.next_due_at)
  from {schema}.periodic p
  where {relays} and p.paused_at is null

  union all

  select 'schedule_tick', min(c.due_at)
  from {schema}.schedule c
  where {relays}

  union all

  select 'expired_job', {schema}.next_expiry()
  where {relays}

  union all

  select 'replay', min(r.due_at)
  from {schema}.replay r
  where {relays} and r.finished_at is null and r.paused_at is null

  union all

  select 'wait_feed', now()
  from {schema}.next_wait_feeds(1)

  union all

  select 'wait_call', now()
  from {schema}.next_wait_calls(1, 'infinity')

  union all

  select 'group_call', now()
  from {schema}.next_group_calls(1, 0)
)
