-- Lists those who keep the vacuum horizon from advancing, oldest first.
select who.kind, who.name, who.application, who.detail,
  age(who.xid)::bigint as transactions,
  who.open_ms, who.query_ms
from ({horizon_holders}) who
order by age(who.xid) desc limit 5
