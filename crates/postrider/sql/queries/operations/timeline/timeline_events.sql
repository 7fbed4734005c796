-- Lists the newest events with a subject, for that subject's timeline. Each row also says how far
-- back the search went: `down_to` and `looked_back_to` are the seq and time of the oldest event
-- that it could read, and `is_indexed` says whether the optional index exists.
--
-- `is_incoming` marks an event that a source has sent. `watched_table`, `operation` and
-- `changed_columns` describe an event of a watch.
--
-- Parameters:
--   :subject   text
--   :tenant    text    null for all
--   :before    bigint  only events with a lower seq
--   :scan_max  bigint  the most events to read
--   :rows_max  bigint
--
-- Index: the optional event_of_subject, or else event_is_one of each partition, backwards. Always a
-- row: its `seq` is null if no event was found, and `down_to` if the scan was not cut short.
with
-- The oldest event that the search may read.
search as materialized (
  select i.is_indexed, oldest.seq as down_to, oldest.occurred_at as looked_back_to
  from (select {has_valid_index(name => 'event_of_subject')} as is_indexed offset 0) i
  left join lateral (
    (select e.seq, e.occurred_at
     from {schema}.event e
     where not i.is_indexed and e.seq < :before
     order by e.seq desc offset :scan_max limit 1)
    union all
    -- With the index, a bound is needed only for one tenant's events, because the scan may have to
    -- skip any number of other tenants' events with this subject.
    (select e.seq, e.occurred_at
     from {schema}.event e
     where i.is_indexed and :tenant is not null and e.subject = :subject and e.seq < :before
     order by e.seq desc offset :scan_max limit 1)) oldest on true
),

found as materialized (
  select e.seq, e.occurred_at, e.tenant::text as tenant, e.type,
    e.headers::jsonb ? 'postrider-sender-id' as is_incoming, e.data
  from {schema}.event e
  where e.subject = :subject
    and e.seq < :before
    and e.seq >= (select coalesce(s.down_to, 0) from search s)
    and (:tenant is null or e.tenant = :tenant)
  order by e.seq desc limit :rows_max
)

select s.is_indexed, s.down_to, s.looked_back_to, e.seq, e.occurred_at, e.tenant, e.type,
  e.is_incoming is true as is_incoming,
  (select w.schema_name || '.' || w.table_name
   from {schema}.watch w
   where w.type = e.type
   order by w.id limit 1) as watched_table,
  -- Returns only the four values that a watch writes, because the caller may not be allowed to read
  -- the event's data.
  (select o.op
   from {schema}.watch w, unnest('{created,updated,deleted,snapshot}'::text[]) o(op)
   where w.type = e.type and o.op = e.data ->> 'op'
   limit 1) as operation,
  -- Anybody may record a watch's type, so this leaves out what is too long for a column's name.
  array(
    select c.name
    from jsonb_array_elements_text(case
      when jsonb_typeof(e.data -> 'changed') = 'array' then e.data -> 'changed'
    end) c(name)
    where exists (select from {schema}.watch w where w.type = e.type)
      and octet_length(c.name) <= 63
    limit 100) as changed_columns,
  coalesce(
    (select case when f.skipped then 'skipped' else 'fanned_out' end
     from {schema}.fanout f
     where f.seq = e.seq and f.occurred_at = e.occurred_at),
    (select case when x.poisoned_at is null then 'failing' else 'poisoned' end
     from {schema}.fanout_failure x
     where x.seq = e.seq),
    'owed') as state
from search s
left join found e on true
order by e.seq desc
