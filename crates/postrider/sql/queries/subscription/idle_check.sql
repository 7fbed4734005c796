-- Lists those of some subscriptions from which a claim would get no job now.
--
-- Parameters:
--   :subscriptions  integer[]
--
-- Indexes: those of the part `next_job`.
--
-- `idle_us` is the time until the next job, and an hour at most. A subscription without a row has a
-- due job, is deleted, or is changing its lanes.
with {next_job(
  is_own => s.id = any((select :subscriptions)::integer[]),
  with_others => false)},

moment as materialized (
  select {now} as at
)

select s.id,
  (extract(epoch from least(j.at, m.at + interval '1 hour') - m.at) * 1000000)::bigint as idle_us
from {schema}.subscription s
cross join moment m
left join next_job j on j.id = s.id
where s.id = any((select :subscriptions)::integer[])
  and s.deleted_at is null
  and s.lanes_change_up_to is null
  and (j.at is null or j.at > m.at)
