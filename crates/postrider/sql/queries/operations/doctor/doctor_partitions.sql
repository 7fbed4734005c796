-- Reads, for each partitioned table, how many days ahead it has partitions and how many rows are in
-- its default partition. The count leaves out the events that a discarded or suspended job still
-- needs, and their fan-outs, because retention keeps those there on purpose.
--
-- Parameters:
--   :count_max  bigint  where a count stops; it is one higher if there are more
--
-- One row per table. `days_ahead` counts to the last partition, and is -1 if there is none.
-- `days_covered` counts only to the first gap, and is -1 if today's is missing. `has_expired` says
-- whether some of the rows are events that have outlasted their retention.
with
-- The events that a discarded or suspended job may need again.
needed as (
  select h.event_seq as seq, h.event_occurred_at as occurred_at
  from {schema}.job_discarded h
  where h.event_seq is not null
  union all
  select j.event_seq, j.event_occurred_at
  from {schema}.job_step s
  join {schema}.job j on j.id = s.job_id
  where s.finished_at is null and exists (select from {schema}.event_default)
)

select p.parent,
  coalesce(max(d.day) - (clock_timestamp() at time zone 'UTC')::date, -1) as days_ahead,
  -- The day before the first one without a partition, counted from today and up to 1,000.
  (
    select min(n) - 1
    from generate_series(0, 1000) n
    where (clock_timestamp() at time zone 'UTC')::date + n
      not in (select o.day from {schema}.partitions_of(p.parent) o where o.day is not null)
      or n = 1000
  ) as days_covered,
  max(p.in_default) as in_default,
  p.parent = 'event' and exists (
    select from (select * from {schema}.event_default limit :count_max) e
    where e.occurred_at < clock_timestamp() - {schema}.retention_of(e.type)
      and not exists (
        select from needed kept where kept.seq = e.seq and kept.occurred_at = e.occurred_at)
  ) as has_expired
-- Each partitioned table, with the count of the rows in its default partition.
from (
  values (
    'event',
    (
      select count(*)
      from (
        select from {schema}.event_default e
        where not exists (
          select from needed kept where kept.seq = e.seq and kept.occurred_at = e.occurred_at)
        limit :count_max + 1
      ) counted
    )
  ), (
    'fanout',
    (
      select count(*)
      from (
        select from {schema}.fanout_default e
        where not exists (
          select from needed kept where kept.seq = e.seq and kept.occurred_at = e.occurred_at)
        limit :count_max + 1
      ) counted
    )
  ), (
    'job_completed',
    (select count(*) from (select from {schema}.job_completed_default limit :count_max + 1) counted)
  ), (
    'job_discarded',
    (select count(*) from (select from {schema}.job_discarded_default limit :count_max + 1) counted)
  ), (
    'job_attempt',
    (select count(*) from (select from {schema}.job_attempt_default limit :count_max + 1) counted)
  )
) p(parent, in_default)
left join lateral {schema}.partitions_of(p.parent) d on true
group by p.parent
order by p.parent
