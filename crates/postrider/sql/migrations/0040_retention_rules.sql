-- Retention by type. Only adds.

-- How long the events of matching types are kept, instead of `setting.event_retention`.
create table {schema}.retention_rule (
  glob text collate "C" primary key,
  -- The glob as a regular expression.
  pattern text not null,
  retention interval not null,
  -- The plan file that created the rule and may therefore delete it.
  plan_file text collate "C",
  constraint retention_is_bounded check (retention between '1 day' and '3650 days')
);

-- The contents of each day in which some types expire before others, and the progress of its copy.
create table {schema}.day_inventory (
  day date primary key,
  -- The number of events of each type, valid while `last_seq` is the day's highest seq.
  types jsonb not null,
  last_seq bigint,
  -- The expired events that stay because they are pinned.
  pinned bigint not null default 0,
  -- The types being copied, the seq reached, and the events that were owed when the copy began.
  copying text[],
  copied_to bigint,
  owed bigint[],
  constraint a_copy_has_its_progress check (num_nulls(copying, copied_to, owed) in (0, 3))
);

-- Older programs delete from the default partition by `event_retention` alone. Maintenance moves
-- events with a longer retention out of it, and this trigger protects them until then. It does not
-- fire for deletes from `event`.
create function {schema}.protect_retained() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
declare
  is_retained boolean;
begin
  execute format('select exists (select from %I.retention_rule)', tg_table_schema) into is_retained;
  if is_retained then
    execute format('select exists (select from deleted d, %1$I.setting s
        where d.occurred_at < clock_timestamp() - s.event_retention
          and d.occurred_at > clock_timestamp() - %1$I.retention_of(d.type))', tg_table_schema)
      into is_retained;
  end if;
  if is_retained then
    raise object_in_use using message = 'a retention rule keeps some of these events',
      hint = 'Maintenance moves them out of the default partition in its next round.';
  end if;
  return null;
end
$$;
revoke all on function {schema}.protect_retained() from public;

create trigger protect_retained after delete on {schema}.event_default
  referencing old table as deleted for each statement execute function {schema}.protect_retained();
