-- `notice`: records an event of a reserved type, which `record` would reject.
create or replace function {schema}.notice(type text, subject text, tenant text, data jsonb) returns void
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  seq bigint;
  occurred_at timestamptz := clock_timestamp();
begin
  -- An engine may call this function, but must not record the application's events.
  if starts_with($1, 'postrider.') is not true then
    raise insufficient_privilege using message = 'notice records only the types postrider.*';
  end if;
  -- The transaction id first, the sequence second, as in `record`.
  seq := case when pg_current_xact_id() is not null then nextval('{schema_in_literal}.event_seq') end;
  insert into {schema}.event as e (seq, occurred_at, id, tenant, type, subject, key, data)
    -- A UUIDv7, as in `record`.
    values (seq, occurred_at, encode(set_bit(set_bit(
        overlay(uuid_send(gen_random_uuid()) placing
          substring(int8send(floor(extract(epoch from occurred_at) * 1000)::bigint) from 3)
          from 1 for 6),
        52, 1), 53, 1), 'hex')::uuid, $3, $1, $2, $2, $4);
  insert into {schema}.owed as o (seq, occurred_at) values (seq, occurred_at);
end
$$;
