-- What was changed, newest first. $1 below this id, $2 actor, $3 target, all null for any; $4 most rows.
-- Indexes: audit_target for a target, else the primary key, backwards.
select a.id, a.at, a.actor, a.via, a.action, a.target
from {schema}.audit a
where ($1 is null or a.id < $1) and ($2 is null or a.actor = $2) and ($3 is null or a.target = $3)
order by a.id desc limit $4
