-- Each subscription's rates over this minute and the two before it, by name.
--
-- Parameters:
--   :delay_us  bigint  how late counts arrive on average
--
-- Index: subscription_sample_age, a range. No row: no attempt has ended.
with moment as materialized (
  select t.now - :delay_us * interval '1 microsecond' as until,
    date_bin('1 minute', t.now, 'epoch') - interval '2 minutes' as since
  from (select {now}) t(now)
),

summed as materialized (
  select s.subscription_id, sum(s.completed::float8) as completed, sum(s.failed::float8) as failed
  from {schema}.subscription_sample s
  where s.minutes = 1
    and s.at >= (select m.since from moment m)
    and s.completed + s.failed > 0
  group by 1
)

select s.name, c.completed / t.seconds as completed_per_s, c.failed / t.seconds as failed_per_s
from moment m, summed c
join {schema}.subscription s on s.id = c.subscription_id,
  -- A rate is taken over at least five seconds, also for a new subscription.
  lateral (select greatest(5, date_part('epoch', m.until - greatest(m.since, s.created_at))))
    t(seconds)
where s.deleted_at is null
order by s.name
