-- Renames subscriptions and job kinds.
--
-- Jobs, lanes and routes have the id, so they stay. A former name goes on standing for its
-- subscription, because older code still declares, enqueues and pulls under it. The first name
-- also stays in idempotency keys and portable unique keys.

-- Refuses a second subscription under a former name, which would get each event once more.
create or replace function {schema}.reserve_former_names() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  renamed_to text := {schema}.current_name(new.name::text collate "default");
begin
  if renamed_to <> new.name then
    perform {schema}.refuse('PR002', 'name',
      format('name: %s has been renamed to %s', new.name, renamed_to),
      'Use the new name, or undo that with `postrider subscriptions rename`.');
  end if;
  return new;
end
$$;

-- Renames a subscription in all that names it. Its `settings` must be sealed under the new name.
-- The caller holds the routing lock, and has checked that the name is free.
create or replace function {schema}.rename_subscription(
  renamed_id integer, new_name text, settings jsonb)
  returns void language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  former text := (select s.name from {schema}.subscription s where s.id = renamed_id);
  -- A periodic job has the name of its kind by default, and would otherwise be declared twice.
  namesake_id integer :=
    (select p.id from {schema}.periodic p where p.name = former and p.kind = former);
begin
  if namesake_id is not null
      and exists (select from {schema}.periodic p where p.name = new_name) then
    perform {schema}.refuse('PR002', 'name',
      format('name: the periodic job %s would be renamed with its kind, but %s exists',
        former, new_name),
      'Delete one of the two, or choose another name.');
  end if;

  if exists (select from {schema}.watch w where w.type = 'timer:' || new_name) then
    perform {schema}.refuse('PR002', 'name',
      format('name: a deleted kind has left a timer under the name %s', new_name),
      format('Run: postrider timers delete %s', new_name));
  end if;

  update {schema}.subscription s
    set name = new_name, settings = rename_subscription.settings,
      former_names = case when former = any(s.former_names) then s.former_names
        else array_append(s.former_names, former) end
    where s.id = renamed_id;

  update {schema}.periodic p
    set kind = new_name, name = case when p.id = namesake_id then new_name else p.name end
    where p.kind = former;

  update {schema}.watch w set type = 'timer:' || new_name where w.type = 'timer:' || former;
  perform {schema}.watch_mend(w, t.id, {schema}.watch_names(w, t.id))
    from {schema}.watch w, {schema}.watch_table(w.id) t(id)
    where w.type = 'timer:' || new_name and t.id is not null;

  -- A deleted subscription of the new name may have left its row.
  delete from {schema}.applied a
    where a.name = new_name and a.subscription_id <> renamed_id;
  update {schema}.applied a set name = new_name
    where a.subscription_id = renamed_id or a.periodic_id = namesake_id;

  update {schema}.access_token t set handles = array_append(t.handles, new_name)
    where former = any(t.handles) and new_name <> all(t.handles);
end
$$;
