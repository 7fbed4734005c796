-- What timers call of moves: since when this database is responsible for a tenant's rows.

-- Returns when a tenant's work came from another database. That is `infinity` while it moves and
-- after it has left, and `-infinity` if it has never moved.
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
