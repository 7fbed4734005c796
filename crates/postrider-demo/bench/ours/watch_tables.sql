-- Four identical tables: one without a trigger, one with a hand-written trigger that records the
-- same event, one watched, and one watched with `named_only`.
drop table if exists ceiling.bare, ceiling.by_hand, ceiling.watched, ceiling.named cascade;
create table ceiling.bare (
  id bigint generated always as identity primary key, status text, amount int, note text);
insert into ceiling.bare (status, amount, note) select 'placed', i, 'n' from generate_series(1, 20000) i;
create table ceiling.by_hand (like ceiling.bare including all);
create table ceiling.watched (like ceiling.bare including all);
create table ceiling.named (like ceiling.bare including all);
insert into ceiling.by_hand (status, amount, note) select status, amount, note from ceiling.bare;
insert into ceiling.watched (status, amount, note) select status, amount, note from ceiling.bare;
insert into ceiling.named (status, amount, note) select status, amount, note from ceiling.bare;
create or replace function ceiling.changed() returns trigger language plpgsql as $$
declare
  changed jsonb := '[]';
begin
  if tg_op = 'INSERT' then
    perform {schema}.record('order.placed', 'order:' || new.id, jsonb_build_object(
      'op', 'created', 'key', jsonb_build_object('id', new.id)));
    return null;
  end if;
  if old.status is distinct from new.status then
    changed := changed || '"status"';
  end if;
  if old.amount is distinct from new.amount then
    changed := changed || '"amount"';
  end if;
  perform {schema}.record('order.placed', 'order:' || new.id, jsonb_build_object(
    'op', 'updated', 'key', jsonb_build_object('id', new.id), 'changed', changed));
  return null;
end $$;
create trigger created after insert on ceiling.by_hand for each row execute function ceiling.changed();
create trigger changed after update on ceiling.by_hand for each row
  when (old.status is distinct from new.status or old.amount is distinct from new.amount)
  execute function ceiling.changed();
select {schema}.watch('ceiling.watched', 'order.placed', 'order:{id}', '{status,amount}');
select {schema}.watch('ceiling.named', 'order.placed', 'order:{id}', '{status,amount}', named_only => true);
vacuum analyze ceiling.bare, ceiling.by_hand, ceiling.watched, ceiling.named
