-- Replays of past events to a subscription; `functions/replay.sql` advances them. There is no
-- foreign key to `subscription`, whose rows are never deleted, so this locks no table in use.
create table {schema}.replay (
  id bigint generated always as identity primary key,
  subscription_id integer not null,
  -- Whether it was started together with its subscription, which is paused until it ends.
  is_backfill boolean not null default false,
  -- Whether an operator paused the subscription during the backfill.
  keeps_paused boolean not null default false,
  -- The selection; null selects everything. `type_pattern` is `globs` as a regular expression.
  since timestamptz,
  since_seq bigint,
  until timestamptz,
  globs text[] not null default '{}',
  type_pattern text,
  key text,
  tenant text,
  missed_only boolean not null default false,
  -- Only events that were fanned out under a lower routing version are replayed.
  routing_version bigint not null,
  rate integer,
  backlog_max integer not null default 1000,
  phase text not null default 'counting',
  -- The sequence number that the current phase has reached, and the one at which it ends.
  after_seq bigint not null default 0,
  last_seq bigint not null,
  -- The result of `replay_days`, from the first batch on.
  days jsonb,
  -- The number and range of the events that were counted.
  events bigint not null default 0,
  min_seq bigint,
  max_seq bigint,
  oldest_at timestamptz,
  newest_at timestamptz,
  -- The jobs created, and an upper bound on those that are unfinished.
  jobs bigint not null default 0,
  backlog bigint not null default 0,
  -- When delivery began or was last resumed, and the jobs finished by then, for the estimate.
  measured_since timestamptz,
  measured_after bigint not null default 0,
  created_at timestamptz not null default now(),
  due_at timestamptz not null default now(),
  advanced_at timestamptz not null default now(),
  paused_at timestamptz,
  finished_at timestamptz,
  last_error text,
  constraint phase_is_known check (phase in ('counting', 'sending', 'finishing', 'completed', 'cancelled')),
  constraint an_end_iff_finished check ((phase in ('completed', 'cancelled')) = (finished_at is not null)),
  constraint limits_are_sane check (rate between 1 and 1000000 and backlog_max between 1 and 100000)
) with (fillfactor = 50);
create unique index one_replay_sends_at_a_time on {schema}.replay (subscription_id)
  where phase in ('counting', 'sending');
create index replay_unfinished on {schema}.replay (id) where finished_at is null;

-- The job that a replay created for an event.
create table {schema}.replay_job (
  event_seq bigint not null,
  replay_id bigint not null,
  job_id bigint not null,
  constraint a_replay_sends_an_event_once primary key (event_seq, replay_id)
);
create index replay_job_of_replay on {schema}.replay_job (replay_id);
