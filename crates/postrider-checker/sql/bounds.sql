-- The event number and job id after which rows are checked, and whether that leaves any out.
select greatest(e.last - {latest}, 0)::bigint, greatest(j.last - {latest}, 0)::bigint,
  e.last - e.first >= {latest} or j.last - j.first >= {latest}
from (select min(seq) as first, max(seq) as last from {schema}.event) e,
  (select min(id) as first, max(id) as last from {schema}.job_history) j;
