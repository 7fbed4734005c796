-- The subscriptions, job kinds and types whose names contain a text, ignoring case; shortest first.
-- $1 the text, $2 maximum rows of each. No index: both tables hold only declarations.
select n.object, n.name from (
  select d.object, d.name, row_number() over (partition by d.object order by length(d.name), d.name) as place
  from (select s.source as object, s.name from {schema}.subscription s where s.deleted_at is null
    union all
    select 'type', t.type from {schema}.event_type t) d
  where strpos(lower(d.name), lower($1 collate "C")) > 0 and d.name not like 'postrider.%') n
where n.place <= $2 order by n.place
