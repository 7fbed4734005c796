-- Lists the old snapshots that keep vacuum from removing dead rows, oldest first. It takes the five
-- transactions that have been open longest, and the five oldest snapshots whose start is unknown,
-- such as those of replication slots.
--
-- Transactions are chosen by their time, because the age of `xid` could miss the culprit: a short
-- query gets the same horizon as an old transaction that is open beside it.
--
-- `transactions` is the age of the horizon in transaction ids. The part `old_snapshots` gives the
-- other columns.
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
