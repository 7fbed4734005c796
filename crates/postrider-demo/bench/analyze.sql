-- Analyzes the benchmark's tables, but not the user's. Partitions are analyzed with their parent.
do $$ begin
  execute (select 'analyze ' || string_agg(c.oid::regclass::text, ', ') from pg_class c
    where c.relnamespace = 'postrider_bench'::regnamespace and c.relkind in ('r', 'p')
      and not c.relispartition);
end $$
