-- Fills the unattached table of the day :age days ago with :rows rows and all indexes: events, of
-- which a tenth are orders, or fan-out records if :fanout is 1. The table is unlogged, which makes
-- the load cheaper but leaves the same files to delete. Ids ascend like those from `record`.
set timezone = 'UTC';
do $$
declare
  day date := current_date - :age;
  parent text := case :fanout when 1 then 'fanout' else 'event' end;
  name text := parent || to_char(day, '_YYYYMMDD');
begin
  perform {schema}.make_day(parent, 'occurred_at', name, day);
  execute format('alter table {schema}.%I set unlogged', name);
  execute format('insert into {schema}.%I select i, $1, %s from (select generate_series($2 + 1, $2 + :rows) i) s',
    name, case parent when 'fanout' then $q$ $1, 1, false, '{1}', array[i] $q$ else $q$
      ('0000000000000000000000' || to_hex(i))::uuid, '',
      case i % 10 when 0 then 'order.placed' else 'corpus.note.changed' end, 'order:1', 'order:1',
      '{"a":1,"b":"some thin payload"}' $q$ end)
    using day::timestamptz, :age * 1000000000::bigint;
  execute format('analyze {schema}.%I', name);
  -- A real day has been vacuumed long before it expires.
  execute format('alter table {schema}.%I set (autovacuum_enabled = false)', name);
end $$;
