-- Finds the engine that owns a stream. `is_clear` says whether it may start jobs, because none of
-- an earlier owner still runs.
--
-- Parameters:
--   :subscription  text  its name
--
-- Indexes: stream_pkey, session_pkey. No row: it has no owner, or is no stream.
select o.name as engine, {is_clear(stream => t)} as is_clear
from {schema}.subscription s
join {schema}.stream t on t.subscription_id = s.id
join {schema}.session o on o.id = t.session_id
where s.name = :subscription and s.deleted_at is null and {is_stream(subscription => s)}
  and {has_owner(stream => t)}
