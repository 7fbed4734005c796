-- What `functions/debounce.sql` describes.
alter table {schema}.job
  add column debounced_by text[],
  add column debounced_at timestamptz,
  add column behind_job_id bigint;

-- In the row without a name: the events that an operator has passed over for the job.
alter table {schema}.job_step add column passed_event_ids uuid[];

-- For children: the hashes of their ancestors' subjects and keys, by which an erasure finds them.
alter table {schema}.job_group add column owner_hashes bigint[];
