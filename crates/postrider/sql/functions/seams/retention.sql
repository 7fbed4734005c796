-- What inner areas ask about retention: how long events are kept.

-- Returns the shortest and the longest retention of any event.
create or replace function {schema}.retention_range(out shortest interval, out longest interval)
  language sql stable set search_path = pg_catalog, pg_temp as $$
  select min(r.retention), max(r.retention) from (
    select retention from {schema}.retention_rule
    union all
    select event_retention from {schema}.setting) r
$$;

-- Returns a type's retention: that of the rule that names it, else the longest of the rules that
-- match it, else the default. If `type` is itself a glob, it gets the longest retention of all.
--
-- A group of jobs is kept as long as the events of its type. Two types of groups have no events,
-- and get their retentions here. 'postrider.children' has a workflow's children, and is kept while
-- the parent's step exists. The group then becomes 'postrider.orphans', and may be deleted at once.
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
