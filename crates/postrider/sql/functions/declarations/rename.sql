-- Renames subscriptions and job kinds.
--
-- Jobs, lanes and routes refer to a subscription by its id, so a rename does not touch them. A
-- former name remains a name of its subscription, because older code still declares, enqueues and
-- pulls under it. Keys that contain the name, such as idempotency keys and portable unique keys,
-- are always made from the original name, so a rename does not change them either.

-- A trigger on `subscription`. Refuses a new subscription under the former name of another, because
-- each event would then be delivered twice.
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

-- Renames a subscription, in its own row and in every table that refers to it by name. The caller
-- holds the routing lock, which keeps out fan-outs and other changes of subscriptions, and has
-- checked that the name is free. It also passes the sink's `settings`, because their secrets are
-- encrypted for the subscription's name, and it has encrypted them again for the new one.
create or replace function {schema}.rename_subscription(
  renamed_id integer, new_name text, settings jsonb)
  returns void language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  former text := (select s.name from {schema}.subscription s where s.id = renamed_id);
  -- The periodic job that is named after this kind, as it is by default. It is renamed too, or the
  -- new code would declare a second one.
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
  set name = new_name,
    settings = rename_subscription.settings,
    former_names = case
      when former = any(s.former_names) then s.former_names
      else array_append(s.former_names, former)
    end
  where s.id = renamed_id;

  update {schema}.periodic p
  set kind = new_name,
    name = case when p.id = namesake_id then new_name else p.name end
  where p.kind = former;

  -- Renames the kind's timer, which is a row of `watch` with the type `timer:KIND`. `watch_mend`
  -- then generates its trigger function again, unless the timer's table `t.id` no longer exists.
  update {schema}.watch w
  set type = 'timer:' || new_name
  where w.type = 'timer:' || former;

  perform {schema}.watch_mend(w, t.id, {schema}.watch_names(w, t.id))
  from {schema}.watch w, {schema}.watch_table(w.id) t(id)
  where w.type = 'timer:' || new_name and t.id is not null;

  -- Renames the rows of `applied`, which lists what each plan file has declared. A deleted
  -- subscription may have left a row with the new name, which is removed first.
  delete from {schema}.applied a
  where a.name = new_name and a.subscription_id <> renamed_id;

  update {schema}.applied a
  set name = new_name
  where a.subscription_id = renamed_id or a.periodic_id = namesake_id;

  {let_tokens_handle(former_name => former, new_name => new_name)};
end
$$;
