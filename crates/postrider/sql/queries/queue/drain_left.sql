-- What is left of the work that there was at a moment, last part. $1 subscription, $2 queue, either null for any;
-- $3 the newest event of that moment, $4 the newest job, $5 count at most.
-- Indexes: owed_pkey from the floor on, fanout_failure_pkey from its start, job_due. Counts are one over $5 when
-- there is more; poisoned events are not waited for.
meant as materialized (
  select s.id from {schema}.subscription s
  where ($1 is null or s.name = $1) and ($2 is null or s.queue = $2)
)
select
  (select count(*) from (select from {schema}.owed o where o.seq > (select seq from floor) and o.seq <= $3
      order by o.seq limit $5 + 1) o)
  + (select count(*) from (
      select from {schema}.fanout_failure f where f.seq <= $3 and f.poisoned_at is null limit $5 + 1) f)
    as events,
  (select count(*) from (
    select from meant m cross join lateral (
      select j.id from {schema}.job j where j.subscription_id = m.id and j.id <= $4 limit $5 + 1) j
    limit $5 + 1) j) as jobs
