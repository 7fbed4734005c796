-- Remembers the webhook endpoints that a tenant has had. An import of endpoints may be repeated,
-- and must not bring back one that has been removed since.
--
-- This trigger on `endpoint` fires when an endpoint is deleted or gets another URL. It notes the
-- tenant and a hash of the old URL, because the URL itself may contain a secret.
--
-- `postrider.moving` is on only in the transactions that move a tenant to another database. The
-- move deletes only endpoints that live on there, so it notes none of them. It copies the existing
-- notes itself.
create or replace function {schema}.note_former_endpoint() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  if current_setting('postrider.moving', true) is distinct from 'on' then
    insert into {schema}.former_endpoint (tenant, hash)
      values (old.tenant, {former_endpoint_hash(tenant => old.tenant, url => old.url)})
      on conflict do nothing;
  end if;
  return null;
end
$$;
