-- Every watch and timer by table and type, with its most serious fault. `shown` is the table's name
-- as the search path lets it be written.
select w.id, w.type, w.subject, w.key, w.tenant, w.include, w.named_only, w.all_columns,
  w.tombstones, w.timer, w.watched_at, s.relation::text as shown, s.full_name, s.columns,
  s.renamed, s.fault, s.detail,
  (select jsonb_build_object(
     'rows', p.rows,
     'estimated_rows', p.estimated_rows,
     'finished_at', p.finished_at,
     'is_stalled', p.finished_at is null and p.advanced_at < now() - interval '1 minute')
   from {schema}.watch_snapshot p
   where p.watch_id = w.id) as snapshot
from {schema}.watch w
join {schema}.watch_states() s on s.id = w.id
order by s.full_name, w.type
