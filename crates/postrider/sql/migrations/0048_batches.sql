-- The jobs of a batch in the order of their ids, with the seq and time of each one's event.
create type {schema}.job_batch as (ids bigint[], seqs bigint[], times timestamptz[]);

-- Counts the completed jobs that got no row of their own. A sequence takes no lock.
create sequence {schema}.batched_count;
alter table {schema}.sample add column batched bigint;

-- Null for older programs and for pulls.
alter table {schema}.session add column knows_batches boolean;

-- The most jobs that a fan-out puts into one row; null for a row each.
alter table {schema}.subscription add column batch_max integer,
  add constraint batch_is_bounded check (batch_max between 2 and 1000),
  add constraint batches_are_of_events_without_limits check (batch_max is null
    or source = 'events' and lane_rate_jobs is null and (lane_by is null or lane_on_failure is not null));

-- Both are null for a single job. `postrider check` compares them, because every enqueue would pay
-- for a CHECK. Compressing a batch would halve its size, but cost more than all other work for its jobs.
alter table {schema}.job_history add column batch_size smallint, add column batch {schema}.job_batch,
  alter column batch set storage external;
alter table {schema}.job add column batch_size smallint, add column batch {schema}.job_batch,
  alter column batch set storage external;
