-- Limits, pauses or resumes a queue. $1 name, $2 whether to change the limit, $3 the limit or null,
-- $4 whether to pause or resume, or null for neither. Index: queue_pkey. Always one row.
insert into {schema}.queue as q (name, running_max, paused_at)
values ($1, $3, case when $4 then clock_timestamp() end)
on conflict (name) do update
set running_max = case when $2 then $3 else q.running_max end,
  paused_at = case when $4 is null then q.paused_at when $4 then coalesce(q.paused_at, clock_timestamp()) end
returning name
