-- Moves a shard, and those colocated with it, to a node, unless it is already there.
--
-- The store fills in the transfer mode as text. It cannot be a parameter, because only a superuser
-- may name its type.
--
-- Parameters:
--   :node   text  the node's name in the fleet
--   :shard  text
select citus_move_shard_placement(
  p.shardid, source.nodename, source.nodeport, target.nodename, target.nodeport, '{mode}')
from pg_dist_placement p
join pg_dist_node source on source.groupid = p.groupid and source.noderole = 'primary'
join pg_dist_node target
  on 'node-' || target.groupid = :node
  and target.noderole = 'primary'
  and target.groupid <> source.groupid
where p.shardid = :shard::bigint
