-- Lists those who keep the vacuum horizon from advancing, oldest first: the five that have been
-- open longest, and the five oldest whose time is unknown. Every short query has the same horizon
-- as an old transaction, so the horizon alone would not find that one.
select who.kind, who.name, who.application, who.detail,
  age(who.xid)::bigint as transactions,
  who.open_ms, who.query_ms
from (
  select h.*,
    row_number() over (partition by h.open_ms is null order by h.open_ms desc, age(h.xid) desc)
      as nth
  from ({horizon_holders}) h
) who
where who.nth <= 5
order by age(who.xid) desc, who.nth
