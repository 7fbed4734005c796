, able as materialized (
  -- Those of them that can come back: they ended without success, and their event and subscription are
  -- there, as for job_revive.
  select h.id from {schema}.job_history h
  join {schema}.subscription s on s.id = h.subscription_id and s.deleted_at is null
  where h.id = any(array(select id from picked)) and h.state in ('discarded', 'cancelled')
    and (h.event_seq is null or exists (
      select from {schema}.event e where e.seq = h.event_seq and e.occurred_at = h.event_occurred_at))
)
