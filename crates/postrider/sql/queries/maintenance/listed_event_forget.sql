-- Deletes the subjects of expired events, and the types that are no longer awaited.
-- $1 maximum rows, $2 clock shift in microseconds. Index: listed_event_age.
with types as (
  delete from {schema}.awaited_type t where t.kept_until < now()
    and not exists (select from {schema}.wait_feed) and not exists (select from {schema}.wait_call)
), gone as (
  delete from {schema}.listed_event d where d.ctid = any(array(
    select x.ctid from {schema}.listed_event x
    where x.seq > 0
      and x.occurred_at < now() + $2 * interval '1 microsecond' - (select longest from {schema}.retention_range())
    order by x.occurred_at limit $1))
  returning 1
)
select count(*) as looked_at from gone
