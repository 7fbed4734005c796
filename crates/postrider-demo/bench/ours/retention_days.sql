-- Attaches the past :days days as partitions, with 100 events each, and detaches the rest of the year.
set timezone = 'UTC';
update {schema}.setting set event_retention = '500 days', inbox_retention = '600 days';
do $$
declare
  d record;
begin
  for d in
    select parent, age, current_date - age as day, parent || to_char(current_date - age, '_YYYYMMDD') as name
    from generate_series(1, 365) age, unnest(array['event', 'fanout']) parent
  loop
    continue when (d.age <= :days) = ({schema}.partition_of(d.parent, d.day) is not null);
    set local synchronous_commit = off;
    if d.age > :days then
      execute format('alter table {schema}.%I detach partition {schema}.%I', d.parent, d.name);
    elsif not {schema}.make_partition(d.parent, 'occurred_at', d.day) then
      execute format('alter table {schema}.%I attach partition {schema}.%I for values from (%L) to (%L)',
        d.parent, d.name, d.day, d.day + 1);
    elsif d.parent = 'event' then
      insert into {schema}.event (seq, occurred_at, id, tenant, type, subject, key, data)
      select nextval('{schema}.event_seq'), d.day, gen_random_uuid(), '', 'order.placed', 's', 's', '{}'
      from generate_series(1, 100);
      execute format('analyze {schema}.%I', d.name);
    end if;
    commit;
  end loop;
end $$;
