-- What inner areas call of retention: how long events are kept.

-- The shortest and the longest retention of any event. Always one row.
create or replace function {schema}.retention_range(out shortest interval, out longest interval)
  language sql stable set search_path = pg_catalog, pg_temp as $$
  select min(r.retention), max(r.retention) from (
    select retention from {schema}.retention_rule
    union all
    select event_retention from {schema}.setting) r
$$;

-- A type's retention: that of the rule that names it, else the longest matching one, else the
-- default. A glob gets the longest of all.
--
-- Groups expire with the events of their type. So the two types of `children.sql`, which have no
-- events, get theirs here.
create or replace function {schema}.retention_of(type text) returns interval
  language sql stable set search_path = pg_catalog, pg_temp as $$
  select coalesce(
    case
      when type = 'postrider.children' then interval '1000 years'
      when type = 'postrider.orphans' then interval '0'
      when type like '%*%' then ({schema}.retention_range()).longest
    end,
    (select r.retention from {schema}.retention_rule r where r.glob = type),
    (select max(r.retention) from {schema}.retention_rule r
      where r.glob like '%*%' and type ~ r.pattern),
    (select s.event_retention from {schema}.setting s))
$$;
