-- The audit log, newest first.
-- $1 below this id, $2 actor, $3 target, each null for any; $4 maximum rows.
-- Indexes: audit_target for a target, otherwise the primary key, backwards.
select a.id, a.at, a.actor, a.via, a.action, a.target
from {schema}.audit a
where ($1 is null or a.id < $1) and ($2 is null or a.actor = $2) and ($3 is null or a.target = $3)
order by a.id desc limit $4
