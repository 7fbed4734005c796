-- Lists what keeps the vacuum horizon from advancing, oldest first: the five
-- that have been open longest, and the five oldest whose time is unknown.
--
-- Every short query has the same horizon as an old transaction that is open beside it. So sorting
-- by the horizon alone would not find that transaction.
select holder.kind, holder.name, holder.application, holder.detail,
  age(holder.xid)::bigint as transactions,
  holder.open_ms, holder.query_ms
from (
  select h.*,
    row_number() over (partition by h.open_ms is null order by h.open_ms desc, age(h.xid) desc)
      as nth
  from ({old_snapshots}) h
) holder
where holder.nth <= 5
order by age(holder.xid) desc, holder.nth
