-- A finished step, or a sleep or wait, which has a `due_at`. The row without a name holds the job's progress.
create table {schema}.job_step (
  job_id bigint not null,
  started_at timestamptz not null,
  finished_at timestamptz,
  -- When retention next looks whether the job is gone.
  check_at timestamptz not null,
  due_at timestamptz,
  since timestamptz,
  subject_hash bigint,
  -- The event that ended the wait. `output` is a copy of it.
  event_seq bigint,
  bytes integer not null default 0,
  name text collate "C" not null,
  tenant text not null,
  type text collate "C",
  subject text,
  output jsonb,
  constraint a_step_is_stored_once primary key (job_id, name),
  constraint only_a_wait_is_unfinished check (finished_at is not null or due_at is not null)
);
create index job_step_to_check on {schema}.job_step (check_at) where check_at is not null;
create index job_step_waiting on {schema}.job_step (subject_hash, job_id)
  where subject_hash is not null and finished_at is null;

-- The types whose events are listed in `listed_event`, apart from past ones up to `unread_seq`.
create table {schema}.awaited_type (
  type text collate "C" primary key,
  kept_until timestamptz not null,
  unread_seq bigint default 9223372036854775807
);

create table {schema}.listed_event (
  subject_hash bigint not null,
  occurred_at timestamptz not null,
  seq bigint not null,
  primary key (subject_hash, occurred_at, seq)
);
create index listed_event_age on {schema}.listed_event (occurred_at) where seq > 0;

-- The events of one fan-out, until those of awaited types are listed.
create table {schema}.wait_feed (
  id bigint generated always as identity primary key,
  created_at timestamptz not null default now(),
  first_at timestamptz not null,
  last_at timestamptz not null,
  seqs bigint[] not null
) with (autovacuum_vacuum_scale_factor = 0.0, autovacuum_vacuum_threshold = 5000, toast_tuple_target = 8160);
create index wait_feed_age on {schema}.wait_feed (first_at);

-- Asks for a check of the waits for one subject, in a range of jobs.
create table {schema}.wait_call (
  id bigint generated always as identity,
  created_at timestamptz not null default now(),
  due_at timestamptz not null default now(),
  subject_hash bigint not null,
  first_job_id bigint not null default 0,
  last_job_id bigint not null default 9223372036854775807,
  primary key (due_at, id)
) with (autovacuum_vacuum_scale_factor = 0.0, autovacuum_vacuum_threshold = 5000);

create table {schema}.job_group (
  id bigint generated always as identity primary key,
  created_at timestamptz not null default clock_timestamp(),
  closed_at timestamptz,
  finished_at timestamptz,
  -- A member that was unfinished at the last check, or 0 if none was.
  awaited_job_id bigint,
  tenant text not null,
  name text not null,
  -- The type of its event.
  type text collate "C",
  counts jsonb,
  constraint a_group_name_is_unique unique (tenant, name),
  constraint a_closed_group_has_a_type check ((closed_at is null) = (type is null))
);
create index job_group_unfinished on {schema}.job_group (id) where finished_at is null;
create index job_group_closed on {schema}.job_group (id) where finished_at is null and closed_at is not null;
create index job_group_finished on {schema}.job_group (finished_at) where finished_at is not null;

-- A member that has left `job` without an `ended_as` has completed.
create table {schema}.group_member (
  group_id bigint not null,
  job_id bigint not null,
  ended_as {schema}.job_state,
  -- Whether it is a unique job that existed before.
  was_found boolean not null,
  constraint a_job_joins_a_group_once primary key (group_id, job_id)
);
-- The predicate keeps a search within one group from using this index.
create index group_member_of_job on {schema}.group_member (job_id) where job_id > 0;

alter table {schema}.subscription add column discard_event text collate "C",
  add constraint discard_event_is_a_type check (discard_event ~ '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$'
    and discard_event !~ '^postrider(\.|$)' and octet_length(discard_event) <= 255);

-- Triggers also see the fan-outs and settles of older programs. Their bodies come from `functions/`.
create function {schema}.feed_waits() returns trigger language plpgsql as 'begin return null; end';
create function {schema}.follow_discard() returns trigger language plpgsql as 'begin return null; end';
revoke all on function {schema}.feed_waits(), {schema}.follow_discard() from public;

create trigger feed_waits after insert on {schema}.fanout referencing new table as fanned
  for each statement execute function {schema}.feed_waits();

create trigger follow_discard after insert or delete on {schema}.job_discarded
  for each row execute function {schema}.follow_discard();
