-- The row of `job_step` without a name also has what `functions/step_record.sql` describes.
alter table {schema}.job_step
  add column first_version integer,
  add column highest_version integer,
  add column outline jsonb,
  add column differences jsonb,
  add column hold jsonb,
  add column cancel_event_id uuid,
  -- For a step with children: eight bytes for each, by which a later run recognizes it.
  add column digests bytea,
  add constraint versions_are_positive check (
    (first_version is null) = (highest_version is null) and least(first_version, highest_version) >= 1
  ) not valid;

-- The version of the process's own declaration. Version 0.2.0 registers none.
alter table {schema}.registration add column version integer;

-- `unchecked_version` is what workers of version 0.2.0 are taken to have.
alter table {schema}.subscription
  add column unchecked_version integer,
  add column cancel_event text collate "C",
  add constraint cancel_event_is_a_type check (cancel_event ~ '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$'
    and cancel_event !~ '^postrider(\.|$)' and octet_length(cancel_event) <= 255);
update {schema}.subscription set unchecked_version = version where version > 1;
