-- Names up to 20 kinds of work that is due, but that a single run cannot take, because its engine
-- lacks the handler or the sink, or runs no relay. Each row is a text such as 'events (relay)'.
--
-- Parameters:
--   :names   text[]   the subscriptions and kinds that it has handlers for
--   :sinks   text[]   the sinks that it delivers to
--   :relays  boolean  whether it runs a relay
--
-- Indexes: those of the part `due_work`; subscription_pkey.
with {watermark_checkpoint},

-- Gives the CTEs `due_work` and `next_job`. `relays` is negated, so that `due_work` lists a relay's
-- work only if this engine runs no relay.
{due_work(
  sinks => :sinks,
  is_registered => s.sink = 'handler' and (s.name = any(:names) or s.former_names && :names),
  relays => not :relays,
  watermark => select seq from watermark,
  with_others => true)}

-- The subscriptions with due jobs for which the engine has no handler or sink.
select format('%s (%s)', s.name, coalesce(s.custom_sink, s.sink)) as work
from next_job j
join {schema}.subscription s on s.id = j.id
where j.is_own is not true and j.at <= {now}

union all

-- The due work of a relay, if the engine runs none.
select case w.condition
  when 'owed_event' then 'events (relay)'
  when 'periodic_tick' then 'periodic jobs (relay)'
  else 'schedules (relay)'
end
from due_work w
where w.condition in ('owed_event', 'periodic_tick', 'schedule_tick') and w.at <= {now}

order by 1 limit 20
