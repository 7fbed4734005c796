-- Moves the shard $1, and those colocated with it, to the node named $2 unless it is there.
-- The mode is no parameter, because only a superuser may name its type.
select citus_move_shard_placement(p.shardid, s.nodename, s.nodeport, t.nodename, t.nodeport, '{mode}')
from pg_dist_placement p
join pg_dist_node s on s.groupid = p.groupid and s.noderole = 'primary'
join pg_dist_node t on 'node-' || t.groupid = $2 and t.noderole = 'primary' and t.groupid <> s.groupid
where p.shardid = $1
