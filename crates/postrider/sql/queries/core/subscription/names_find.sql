-- Finds the subscriptions, job kinds and types whose names contain a text, shortest first. `object`
-- is 'events' for a subscription, 'enqueue' for a job kind, and 'type' for a type.
--
-- Parameters:
--   :text      text    the text, in upper or lower case
--   :rows_max  bigint  the most rows for each of the three
--
-- No index: both tables contain only declarations. No row: no name matches.
select n.object, n.name
from (
  select d.object, d.name,
    row_number() over (partition by d.object order by length(d.name), d.name) as nth
  from (
    select s.source as object, s.name
    from {schema}.subscription s
    where s.deleted_at is null
    union all
    select 'type', t.type
    from {schema}.event_type t) d
  where strpos(lower(d.name), lower(:text collate "C")) > 0
    and d.name not like 'postrider.%') n
where n.nth <= :rows_max
order by n.nth
