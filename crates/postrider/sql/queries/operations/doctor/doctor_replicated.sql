-- Lists the tables that logical replication writes to, and whose watches or timers do not fire for
-- those rows. `cure` has the statements that make them fire.
--
-- Two cases are left out, in which the source records the events: Postrider's own tables are
-- replicated too, or the table is also published, as in replication in both directions.
--
-- Reads only the catalog and the table `watch`.
select t.name,
  string_agg(format('alter table %s enable always trigger %I', t.name, trig.tgname), '; '
    order by trig.tgname) as cure
from {schema}.watch w
join pg_proc p on p.pronamespace = {schema_literal}::regnamespace and p.proname = 'watch_' || w.id
-- The row triggers (bit 1 of `tgtype`) that fire only for writes at their origin (`O`).
join pg_trigger trig on trig.tgfoid = p.oid and trig.tgenabled = 'O' and trig.tgtype & 1 = 1
join pg_class c on c.oid = trig.tgrelid
cross join format('%s.%I', c.relnamespace::regnamespace, c.relname) t(name)
where c.oid in (select r.srrelid from pg_subscription_rel r)
  and not exists (
    select from pg_publication_tables published
    where published.tablename = c.relname
      and to_regnamespace(quote_ident(published.schemaname)) = c.relnamespace)
  and not exists (
    select from pg_subscription_rel r where r.srrelid = '{schema_in_literal}.watch'::regclass)
group by t.name
order by t.name limit 20
