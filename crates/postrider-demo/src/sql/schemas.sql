-- Lists which of these schemas exist and whether they carry the marker. $1 names, $2 the marker.
select n.nspname::text as name, coalesce(obj_description(n.oid, 'pg_namespace') = $2, false) as ours
from pg_namespace n where n.nspname = any($1)
