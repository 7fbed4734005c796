-- Deletes the rows of `routing_history` that have outlived their events, or are not among the
-- newest 100,000, and records since when the history is complete. Events expire by whole days, so a
-- row is kept a day longer than the longest retention.
--
-- Parameters:
--   :rows_max  bigint
--
-- Index: routing_history_pkey. Always one row.
with deleted as (
  delete from {schema}.routing_history h
  where h.id = any(array(select o.id from {schema}.routing_history o order by o.id limit :rows_max))
    and (
      h.id <= (select max(n.id) - 100000 from {schema}.routing_history n)
      or h.replaced_at < (
        select {now} - r.longest - interval '1 day' from {schema}.retention_range() r))
  returning h.replaced_at
),

noted as (
  update {schema}.routing
  set history_since = (select max(replaced_at) from deleted)
  where history_since < (select max(replaced_at) from deleted)
)

select count(*) as looked_at from deleted
