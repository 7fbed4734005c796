-- A trigger on `endpoint`. Notes the tenant and URL of an endpoint that is deleted or gets another
-- URL, so that an import does not create it again. A tenant's move needs no new note, because it
-- deletes only endpoints that it has copied, and copies the existing notes too.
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
