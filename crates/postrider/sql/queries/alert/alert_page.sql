-- A page of alerts, newest first. $1 whether to include cleared alerts, $2 below this id or null,
-- $3 maximum rows. Index: alert_pkey, backwards.
select a.id, a.cause, a.about, a.details, a.raised_at, a.seen_at, a.cleared_at
from {schema}.alert a
where ($1 or a.cleared_at is null) and ($2 is null or a.id < $2)
order by a.id desc limit $3
