-- The application of the load `snapshots`. Its tables are `item_1`, `item_2` and so on.
set role owner;
create table torture.item_table (number integer primary key);

-- The consumer's copy of all tables. A deleted row has no value, and keeps its count of snapshot events.
create table torture.item_copy (subject text primary key, value text, snapshots integer not null);
grant select, insert, update on torture.item_copy to engine;

create function torture.copy_item(event jsonb) returns void language sql as $$
  insert into torture.item_copy as c
  values (event ->> 'subject', event #>> '{data,new,value}', (event #>> '{data,op}' = 'snapshot')::integer)
  on conflict (subject) do update set value = excluded.value, snapshots = c.snapshots + excluded.snapshots
$$;

-- Returns the table whose snapshot is unfinished, or else adds one. Its rows are wide, so that it takes several pieces.
create function torture.next_table(size integer) returns integer language plpgsql security definer as $$
declare
  newest integer;
  finished integer;
begin
  -- A call whose connection was cut may still be running.
  lock table torture.item_table in exclusive mode;
  newest := (select count(*) from torture.item_table);

  -- A timer has a snapshot too, which must not count.
  finished := (
    select count(*) from postrider.watch_snapshot s join postrider.watch w on w.id = s.watch_id
    where w.type = 'item.changed' and s.finished_at is not null);
  if newest > finished then
    return newest;
  end if;

  insert into torture.item_table values (newest + 1);
  execute format('create table torture.item_%1$s (id integer primary key, value text not null, filler text);
    insert into torture.item_%1$s select id, gen_random_uuid(), repeat(''x'', 8000) from generate_series(1, %2$s) id',
    newest + 1, size);
  return newest + 1;
end
$$;

-- Deletes a row of the newest table, or inserts or updates it.
create function torture.change_item(id integer, deletes boolean) returns void language plpgsql as $$
begin
  execute format(case when deletes then 'delete from torture.item_%s where id = $1' else
    'insert into torture.item_%s values ($1, gen_random_uuid()) on conflict (id) do update set value = excluded.value' end,
    (select max(number) from torture.item_table)) using id;
end
$$;

-- Returns the rows of all tables, each with the subject of its events.
create function torture.items() returns table (subject text, value text) language plpgsql as $$
declare
  number integer;
begin
  for number in select t.number from torture.item_table t loop
    return query execute format('select ''%1$s:'' || id, value from torture.item_%1$s', number);
  end loop;
end
$$;
