-- The tenant's own text about an endpoint. Programs for schema 26 keep it in `description`, which
-- is also where operators keep notes that tenants must not read. Only the audit log tells the two
-- apart, and a text whose author is in doubt is not copied.
alter table {schema}.endpoint add column tenant_description text,
  add constraint tenant_description_fits check (octet_length(tenant_description) <= 1024) not valid;

-- The text is the tenant's if the endpoint was created in the portal and edited nowhere else. A
-- library may edit without an audit entry, and since the routing history began, the portal has
-- hidden descriptions. So a later endpoint counts only if its row is still as the portal wrote it.
-- Trimming that history moves its start, which then proves nothing.
-- A restore in one transaction gives all rows one `xmin`, which proves nothing either.
update {schema}.endpoint n set tenant_description = n.description
where n.description <> ''
  and exists (
    select from {schema}.audit a
    where a.target = 'endpoint/' || n.id and a.action = 'endpoint.create' and a.via = 'portal'
      and (a.at < (select r.history_since from {schema}.routing r)
          and (exists (select from {schema}.routing_history h where h.id = 1)
            or not (select s.is_called from {schema}.routing_history_id_seq s))
        or a.xmin = n.xmin and n.xmin <> (select m.xmin from {schema}.migration m where m.version = 1)))
  and not exists (
    select from {schema}.audit a
    where a.target = 'endpoint/' || n.id and a.action = 'endpoint.update' and a.via <> 'portal');

-- Copies what tenants write in the portal of a program for schema 26 from now on. No other portal
-- writes `description`. The schema comes from the trigger, so that it can be renamed.
create function {schema}.keep_tenant_description() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  -- That portal's form starts with the old text, and may lose some of its white space.
  note text := regexp_replace(nullif(old.description, old.tenant_description), '[[:space:]]', '', 'g');
  written text := regexp_replace(new.description, '[[:space:]]', '', 'g');
begin
  -- The operator's note came back, shortened or with an addition.
  if note <> '' and (strpos(note, written) > 0 or strpos(written, note) > 0) then
    return null;
  end if;
  -- The entry for the very first endpoint commits just before the endpoint does.
  execute format($copy$update %1$I.endpoint set tenant_description = nullif($2, '')
      where id = $1 and exists (
        select from %1$I.audit a where a.target = 'endpoint/' || $1 and a.via = 'portal'
          and case when $3 then a.action = 'endpoint.create' and a.at > now() - interval '1 minute'
            else a.action = 'endpoint.update' and a.xmin = pg_current_xact_id()::xid end)$copy$,
      tg_table_schema)
    using new.id, new.description, tg_op = 'INSERT';
  return null;
end
$$;
revoke all on function {schema}.keep_tenant_description() from public;

-- Deferred, because a transaction writes its audit entry last.
create constraint trigger keep_first_tenant_description after insert on {schema}.endpoint
  deferrable initially deferred for each row when (new.description <> '')
  execute function {schema}.keep_tenant_description();

create constraint trigger keep_tenant_description after update of description on {schema}.endpoint
  deferrable initially deferred for each row when (old.description <> new.description)
  execute function {schema}.keep_tenant_description();
