-- Moves a shard, and those colocated with it, to a node unless it is there.
-- The store fills in the mode, which is no parameter, because only a superuser may name its type.
--
-- Parameters:
--   :node   text  its name in the fleet
--   :shard  text
select citus_move_shard_placement(
  p.shardid, s.nodename, s.nodeport, t.nodename, t.nodeport, '{mode}')
from pg_dist_placement p
join pg_dist_node s on s.groupid = p.groupid and s.noderole = 'primary'
join pg_dist_node t
  on 'node-' || t.groupid = :node and t.noderole = 'primary' and t.groupid <> s.groupid
where p.shardid = :shard::bigint
