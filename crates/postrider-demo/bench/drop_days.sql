-- Drops the daily event tables one by one: a year of them at once would overflow the lock table.
do $$
declare
  name text;
begin
  for name in
    select c.oid::regclass::text from pg_class c
    where c.relnamespace = to_regnamespace('postrider_bench') and c.relkind = 'r'
      and c.relname ~ '^(event|fanout)_[0-9]{8}$'
  loop
    set local lock_timeout = '20s';
    set local synchronous_commit = off;
    execute 'drop table ' || name;
    commit;
  end loop;
end $$
