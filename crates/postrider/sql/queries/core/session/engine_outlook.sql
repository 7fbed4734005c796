-- Tells whether a single run of an engine may end, and when the next single run will have work. It
-- is one statement, so that work cannot slip from a table not yet read to one already read.
--
-- Parameters:
--   :session  uuid     the engine's session
--   :names    text[]   the subscriptions and kinds that it has handlers for
--   :sinks    text[]   the sinks that it delivers to
--   :relays   boolean  whether it runs a relay
--
-- Indexes: those of the part `due_work`; session_live; lease_of_session; job_pkey.
--
-- Always one row. `is_idle` says that the single run may end. `next_due_at` is when there is work
-- next, at the earliest now, or null if none is in sight.
with {watermark_checkpoint},

-- Gives the CTEs `due_work`, and `active`: this engine's subscriptions that are not paused.
{due_work(
  sinks => :sinks,
  is_left_to_others => exists (
    select from {schema}.stream t
    where t.subscription_id = s.id and t.session_id <> :session and {has_owner(stream => t)}),
  is_registered => s.sink = 'handler' and (s.name = any(:names) or s.former_names && :names),
  relays => :relays,
  watermark => select seq from watermark,
  with_others => false)},

-- Unlike now(), clock_timestamp() is later than the snapshot, so a job that has just become due is
-- seen as due.
moment as materialized (
  select clock_timestamp() + :clock_shift * interval '1 microsecond' as at
),

-- The sessions that run jobs which concern this engine: its own session, ended ones, and those with
-- a job of one of its subscriptions.
busy as materialized (
  select s.id, s.expires_at, s.ended_at
  from {schema}.lease l
  join {schema}.session s on s.id = l.session_id
  where exists (
    select from {schema}.job j
    where j.id = any(l.job_ids) and j.lease_token = l.token and j.state = 'running'
      and (s.id = :session
        or s.ended_at is not null
        or j.subscription_id in (select a.id from active a)))
),

-- The times at which there is work. A single run waits up to a second for work that is *paced*, by
-- a rate or by the pauses of a replay. Otherwise each single run would do only one piece of it.
work(at, is_paced) as materialized (
  select w.at, w.condition = 'due_job'
  from due_work w
  -- A new wait is matched only after the owed events are fanned out.
  where :relays or w.condition <> 'wait_call'

  union all

  {paced_replays(relays => :relays)}

  union all

  -- The jobs of another session need a rescue if that session expires.
  select case when b.id = :session or b.ended_at is not null then now() else b.expires_at end, false
  from busy b

  union all

  -- A session that has expired but not ended keeps the single run going, because only an engine
  -- that stays for a whole lease can end it. See `session_expire`.
  select s.expires_at, false
  from {schema}.session s
  where s.ended_at is null and s.expires_at <= now()
)

select
  not exists (
    select from work w where w.at <= m.at + w.is_paced::integer * interval '1 second'
  ) as is_idle,
  -- Jobs that a wait or a tenant's move holds are due only centuries from now.
  (
    select min(greatest(w.at, m.at)) from work w where w.at < m.at + interval '500 years'
  ) as next_due_at
from moment m
