-- Every watch by table and type, with its most serious fault. `shown` follows the search path.
select w.id, w.type, w.subject, w.key, w.tenant, w.include, w.named_only, w.all_columns, w.watched_at,
  s.relation::text as shown, s.full_name, s.columns, s.renamed, s.fault, s.detail
from {schema}.watch w join {schema}.watch_states() s on s.id = w.id
order by s.full_name, w.type
