-- What timers ask about moves: since when this database is responsible for a tenant's rows. A
-- timer's job that fell due before then was another database's to run, and must not run here again.

-- Returns when a tenant's work came from another database, according to its latest move:
--
--   the end of that move  if it has brought the tenant here
--   `infinity`            if it is unfinished, or has taken the tenant away
--   `-infinity`           if the tenant has never moved
create or replace function {schema}.tenant_arrival(tenant text) returns timestamptz
  language plpgsql stable as $$
begin
  return coalesce((
    select coalesce(case when m.is_target then m.finished_at end, 'infinity')
    from {schema}.tenant_move m
    where m.tenant_hash = sha256(convert_to(tenant_arrival.tenant, 'UTF8'))
    order by m.started_at desc limit 1), '-infinity');
end
$$;
