-- The last transaction of a move numbers the last held events anew, so they share their `xmin` with
-- the move's row. An event that was inserted after it must be numbered after those of its key.
--
-- Times alone cannot show that: copies have another server's clock, and an event that commits late
-- may rightly follow a newer one. Nor can `xmin` alone, because erasures and retention rewrite
-- older events. So an event counts as later only if both say so.
with ends as materialized (
  -- After a restore, many moves share their `xmin`.
  select m.xmin as transaction, max(m.finished_at) as at
  from {schema}.tenant_move m where m.finished_at is not null group by m.xmin
), last_released as materialized (
  select distinct on (m.at, e.tenant, e.key) e.seq, e.tenant, e.key,
    greatest(e.occurred_at, m.at) as at, age(m.transaction) as age
  from ends m
  join {schema}.event e on e.xmin = m.transaction
  where e.seq > {after_event}
  order by m.at, e.tenant, e.key, e.seq desc
)
select r.seq, null::bigint, case when count(e.seq) > 0 then format(
  'the end of a move has put event %s behind the later event %s of its key', r.seq, min(e.seq)) end
from last_released r
left join {schema}.event e on (e.tenant, e.key) = (r.tenant, r.key)
  and e.seq > {after_event} and e.seq < r.seq and e.occurred_at > r.at and age(e.xmin) < r.age
  and e.headers -> 'postrider-erased' is null
group by r.seq
