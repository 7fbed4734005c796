-- The primary workers. A group keeps its number through a failover or a change of address.
select 'node-' || n.groupid as name, n.nodename as host, n.nodeport as port
from pg_catalog.pg_dist_node n where n.noderole = 'primary' and n.groupid <> 0
