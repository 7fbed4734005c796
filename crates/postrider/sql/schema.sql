-- Every table as the migrations leave it, without partitions, functions, triggers and privileges.
-- Generated for readers by the test `generated_sql`; install with `postrider migrate`.

CREATE TYPE exposure AS ENUM ('internal', 'external');

CREATE TYPE job_state AS ENUM ('pending', 'running', 'completed', 'discarded', 'cancelled');

CREATE TYPE job_origin AS ENUM ('fanout', 'replay', 'redeliver', 'test', 'enqueue');

CREATE TYPE lane_held AS ENUM ('paused', 'failing', 'blocked', 'parked');

CREATE TYPE end_reason AS ENUM ('failed', 'timed_out', 'crashed', 'unreachable', 'snoozed', 'suspended', 'held', 'stopped', 'cancelled', 'expired', 'skipped', 'replaced', 'obsolete', 'disabled', 'deleted', 'moved', 'erased');

CREATE DOMAIN event_subject AS text
  CONSTRAINT subject_fits CHECK (octet_length(VALUE) >= 1 AND octet_length(VALUE) <= 1024);

CREATE DOMAIN event_key AS text
  CONSTRAINT key_fits CHECK (octet_length(VALUE) >= 1 AND octet_length(VALUE) <= 1024);

CREATE DOMAIN event_tenant AS text
  CONSTRAINT tenant_fits CHECK (octet_length(VALUE) <= 255);

CREATE DOMAIN event_headers AS jsonb
  CONSTRAINT headers_are_an_object CHECK (jsonb_typeof(VALUE) = 'object'::text);

CREATE DOMAIN inbox_consumer AS text COLLATE "C"
  CONSTRAINT consumer_is_well_formed CHECK (VALUE ~ '^[A-Za-z0-9._-]{1,128}$'::text);

CREATE DOMAIN inbox_replay AS text COLLATE "C"
  CONSTRAINT replay_is_short CHECK (octet_length(VALUE) <= 128);

CREATE TYPE job_batch AS (ids bigint[], seqs bigint[], times timestamptz[]);

CREATE SEQUENCE event_seq;

CREATE SEQUENCE job_id_seq;

CREATE SEQUENCE inbox_floor;

CREATE SEQUENCE batched_count;

CREATE SEQUENCE listing_seq;

CREATE SEQUENCE failure_count;

CREATE TABLE migration (
  version integer NOT NULL,
  name text NOT NULL,
  applied_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  CONSTRAINT migration_pkey PRIMARY KEY (version)
);

CREATE TABLE function_set (
  only_row boolean NOT NULL DEFAULT true,
  revision integer NOT NULL,
  schema_name text,
  schema_version integer,
  applied_version integer,
  CONSTRAINT function_set_pkey PRIMARY KEY (only_row),
  CONSTRAINT there_is_one_row CHECK (only_row)
);

CREATE TABLE setting (
  only_row boolean NOT NULL DEFAULT true,
  data_bytes_max integer NOT NULL DEFAULT 262144,
  undeclared_types boolean NOT NULL DEFAULT false,
  idempotency_window interval NOT NULL DEFAULT '7 days'::interval,
  event_retention interval NOT NULL DEFAULT '7 days'::interval,
  completed_retention interval NOT NULL DEFAULT '24:00:00'::interval,
  discarded_retention interval NOT NULL DEFAULT '7 days'::interval,
  alert_owed_max integer NOT NULL DEFAULT 1000,
  alert_owed_age_max_s integer NOT NULL DEFAULT 300,
  alert_discarded_max integer NOT NULL DEFAULT 0,
  alert_held_max_s integer NOT NULL DEFAULT 300,
  alert_notifications_max_percent integer NOT NULL DEFAULT 25,
  alert_pinned_max integer NOT NULL DEFAULT 1000,
  inbox_retention interval NOT NULL DEFAULT '30 days'::interval,
  installation text NOT NULL DEFAULT ''::text,
  CONSTRAINT setting_pkey PRIMARY KEY (only_row),
  CONSTRAINT alert_limits_are_sane CHECK (alert_owed_max >= 0 AND alert_owed_age_max_s >= 0 AND alert_discarded_max >= 0 AND alert_discarded_max <= 10000 AND alert_held_max_s >= 0 AND alert_notifications_max_percent >= 0 AND alert_notifications_max_percent <= 100 AND alert_pinned_max >= 0 AND alert_pinned_max <= 10000),
  CONSTRAINT data_limit_is_sane CHECK (data_bytes_max >= 1024 AND data_bytes_max <= 67108864),
  CONSTRAINT inbox_outlives_redelivery CHECK (inbox_retention >= (event_retention + discarded_retention) AND inbox_retention >= idempotency_window),
  CONSTRAINT installation_is_a_name CHECK (installation ~ '^[A-Za-z0-9_.-]{0,63}$'::text),
  CONSTRAINT there_is_one_row CHECK (only_row),
  CONSTRAINT times_are_positive CHECK (idempotency_window > '00:00:00'::interval AND event_retention > '00:00:00'::interval AND completed_retention > '00:00:00'::interval AND discarded_retention > '00:00:00'::interval)
);

CREATE TABLE event_type (
  type text COLLATE "C" NOT NULL,
  description text NOT NULL DEFAULT ''::text,
  exposure exposure NOT NULL DEFAULT 'internal'::exposure,
  version integer NOT NULL DEFAULT 1,
  declared_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  schema jsonb,
  schema_check text NOT NULL DEFAULT 'enforce'::text,
  broken jsonpath,
  texts jsonb,
  rules jsonb,
  is_limited boolean NOT NULL DEFAULT false,
  CONSTRAINT event_type_pkey PRIMARY KEY (type),
  CONSTRAINT rules_come_from_a_schema CHECK (schema IS NOT NULL AND schema_check <> 'off'::text OR num_nonnulls(broken, texts, rules) = 0),
  CONSTRAINT schema_check_is_known CHECK (schema_check = ANY (ARRAY['off'::text, 'warn'::text, 'enforce'::text])),
  CONSTRAINT type_is_well_formed CHECK (type ~ '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$'::text AND octet_length(type) <= 255),
  CONSTRAINT version_is_positive CHECK (version >= 1)
);

CREATE TABLE subscription (
  id integer NOT NULL GENERATED ALWAYS AS IDENTITY,
  name text COLLATE "C" NOT NULL,
  globs text[] NOT NULL,
  declared_globs text[] NOT NULL,
  tenant text,
  filter jsonpath,
  sink text NOT NULL DEFAULT 'handler'::text,
  coalesces boolean NOT NULL DEFAULT false,
  queue text NOT NULL DEFAULT 'default'::text,
  max_attempts integer NOT NULL DEFAULT 20,
  backoff jsonb NOT NULL,
  timeout_ms bigint NOT NULL DEFAULT 60000,
  priority smallint NOT NULL DEFAULT 2,
  version integer NOT NULL DEFAULT 1,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  created_routing_version bigint NOT NULL,
  paused_at timestamptz,
  deleted_at timestamptz,
  filter_error text,
  filter_error_at timestamptz,
  source text NOT NULL DEFAULT 'events'::text,
  lane_by text,
  lane_running_max integer,
  lane_on_failure text,
  lane_rate_jobs integer,
  lane_rate_per_ms bigint,
  settings jsonb NOT NULL DEFAULT '{}'::jsonb,
  lanes_change_up_to bigint,
  custom_sink text,
  batch_max integer,
  discard_event text COLLATE "C",
  is_pipelined boolean,
  cancel_event text COLLATE "C",
  former_names text[],
  CONSTRAINT subscription_pkey PRIMARY KEY (id),
  CONSTRAINT a_kind_filters_nothing CHECK (source <> 'enqueue'::text OR filter IS NULL AND tenant IS NULL AND NOT coalesces),
  CONSTRAINT a_rate_is_whole CHECK ((lane_rate_jobs IS NULL) = (lane_rate_per_ms IS NULL) AND (lane_rate_jobs IS NULL OR lane_by IS NOT NULL) AND lane_rate_jobs >= 1 AND lane_rate_jobs <= 1000000 AND lane_rate_per_ms >= 1 AND lane_rate_per_ms <= 86400000),
  CONSTRAINT attempts_are_bounded CHECK (max_attempts >= 1 AND max_attempts <= 1000),
  CONSTRAINT batch_is_bounded CHECK (batch_max >= 2 AND batch_max <= 1000),
  CONSTRAINT batches_are_of_events_without_limits CHECK (batch_max IS NULL OR source = 'events'::text AND lane_rate_jobs IS NULL AND (lane_by IS NULL OR lane_on_failure IS NOT NULL)),
  CONSTRAINT cancel_event_is_a_type CHECK (cancel_event ~ '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$'::text AND cancel_event !~ '^postrider(\.|$)'::text AND octet_length(cancel_event) <= 255),
  CONSTRAINT custom_sink_is_well_formed CHECK (custom_sink ~ '^[a-z][a-z0-9_-]{0,39}$'::text),
  CONSTRAINT discard_event_is_a_type CHECK (discard_event ~ '^[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$'::text AND discard_event !~ '^postrider(\.|$)'::text AND octet_length(discard_event) <= 255),
  CONSTRAINT filter_error_has_a_time CHECK ((filter_error IS NULL) = (filter_error_at IS NULL)),
  CONSTRAINT former_names_are_few CHECK (cardinality(former_names) >= 1 AND cardinality(former_names) <= 100),
  CONSTRAINT globs_are_few CHECK ( CASE source WHEN 'enqueue'::text THEN cardinality(globs) = 0 AND cardinality(declared_globs) = 0 ELSE cardinality(globs) >= 1 AND cardinality(globs) <= 1000 AND cardinality(declared_globs) >= 1 AND cardinality(declared_globs) <= 100 END),
  CONSTRAINT lane_by_is_known CHECK (lane_by = ANY (ARRAY['key'::text, 'tenant'::text, 'subscription'::text])),
  CONSTRAINT lane_on_failure_is_known CHECK (lane_on_failure = ANY (ARRAY['block'::text, 'park'::text, 'skip'::text])),
  CONSTRAINT lanes_have_a_limit CHECK ((lane_by IS NULL) = (lane_running_max IS NULL) AND lane_running_max >= 1 AND lane_running_max <= 1000),
  CONSTRAINT name_is_well_formed CHECK (name ~ '^[A-Za-z0-9._-]{1,128}$'::text),
  CONSTRAINT order_is_by_key_and_one_at_a_time CHECK (lane_on_failure IS NULL OR NOT coalesces AND NOT lane_by IS DISTINCT FROM 'key'::text AND NOT lane_running_max IS DISTINCT FROM 1),
  CONSTRAINT pipelining_is_of_ordered_batches CHECK (is_pipelined IS NOT TRUE OR batch_max IS NOT NULL AND lane_on_failure IS NOT NULL),
  CONSTRAINT priority_is_known CHECK (priority >= 1 AND priority <= 4),
  CONSTRAINT queue_is_well_formed CHECK (queue ~ '^[A-Za-z0-9._-]{1,128}$'::text),
  CONSTRAINT settings_are_an_object CHECK (jsonb_typeof(settings) = 'object'::text),
  CONSTRAINT settings_are_bounded CHECK (length(settings::text) <= 100000),
  CONSTRAINT sink_is_known CHECK (sink = ANY (ARRAY['handler'::text, 'webhook'::text, 'kafka'::text, 'nats'::text, 'rabbitmq'::text, 'redis'::text, 'mqtt'::text, 'sql'::text, 'pull'::text])),
  CONSTRAINT source_is_known CHECK (source = ANY (ARRAY['events'::text, 'enqueue'::text])),
  CONSTRAINT timeout_is_bounded CHECK (timeout_ms >= 1 AND timeout_ms <= 86400000),
  CONSTRAINT version_is_positive CHECK (version >= 1)
);
CREATE UNIQUE INDEX subscription_name_is_unique ON subscription (name) WHERE deleted_at IS NULL;
CREATE INDEX subscription_renamed ON subscription (id) WHERE former_names IS NOT NULL AND deleted_at IS NULL;

CREATE TABLE route (
  type text COLLATE "C" NOT NULL,
  subscription_id integer NOT NULL,
  CONSTRAINT a_type_routes_once PRIMARY KEY (type, subscription_id),
  CONSTRAINT route_subscription_id_fkey FOREIGN KEY (subscription_id) REFERENCES subscription(id)
);
CREATE INDEX route_of_subscription ON route (subscription_id);

CREATE TABLE routing (
  only_row boolean NOT NULL DEFAULT true,
  version bigint NOT NULL DEFAULT 1,
  batch_max integer NOT NULL DEFAULT 10000,
  history_since timestamptz NOT NULL DEFAULT now(),
  CONSTRAINT routing_pkey PRIMARY KEY (only_row),
  CONSTRAINT batch_is_positive CHECK (batch_max >= 1 AND batch_max <= 10000),
  CONSTRAINT there_is_one_row CHECK (only_row)
);

CREATE TABLE event (
  seq bigint NOT NULL,
  occurred_at timestamptz NOT NULL,
  id uuid NOT NULL,
  tenant event_tenant NOT NULL,
  type text COLLATE "C" NOT NULL,
  subject event_subject NOT NULL,
  key event_key NOT NULL,
  data jsonb,
  body bytea,
  content_type text,
  headers event_headers,
  CONSTRAINT event_is_one PRIMARY KEY (seq, occurred_at)
) PARTITION BY RANGE (occurred_at);
CREATE INDEX event_by_id ON ONLY event (id);

CREATE TABLE record_key (
  id uuid NOT NULL,
  content_hash bytea NOT NULL,
  seq bigint NOT NULL,
  occurred_at timestamptz NOT NULL,
  CONSTRAINT record_key_pkey PRIMARY KEY (id),
  CONSTRAINT hash_is_sha256 CHECK (octet_length(content_hash) = 32)
);
CREATE INDEX record_key_age ON record_key (occurred_at);

CREATE TABLE owed (
  seq bigint NOT NULL,
  occurred_at timestamptz NOT NULL,
  CONSTRAINT owed_pkey PRIMARY KEY (seq)
) WITH (autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=20000, autovacuum_vacuum_cost_delay=0);

CREATE TABLE fanout_failure (
  seq bigint NOT NULL,
  occurred_at timestamptz NOT NULL,
  tenant text NOT NULL,
  key text NOT NULL,
  attempts integer NOT NULL DEFAULT 0,
  retry_at timestamptz,
  poisoned_at timestamptz,
  last_error text,
  is_behind boolean NOT NULL DEFAULT false,
  type text COLLATE "C",
  CONSTRAINT fanout_failure_pkey PRIMARY KEY (seq),
  CONSTRAINT attempts_are_counted CHECK (attempts >= 0),
  CONSTRAINT poison_has_a_reason CHECK (poisoned_at IS NULL OR last_error IS NOT NULL),
  CONSTRAINT waits_or_is_poisoned CHECK ((retry_at IS NULL) <> (poisoned_at IS NULL)),
  CONSTRAINT what_is_behind_waits CHECK (NOT is_behind OR retry_at = 'infinity'::timestamptz AND attempts = 0)
);
CREATE INDEX fanout_failure_due ON fanout_failure (retry_at) WHERE poisoned_at IS NULL;
CREATE INDEX fanout_failure_of_key ON fanout_failure (tenant, key, seq);
CREATE INDEX fanout_failure_behind ON fanout_failure (tenant, key, seq) WHERE is_behind;

CREATE TABLE fanout (
  seq bigint NOT NULL,
  occurred_at timestamptz NOT NULL,
  fanned_out_at timestamptz NOT NULL,
  routing_version bigint NOT NULL,
  skipped boolean NOT NULL DEFAULT false,
  subscription_ids integer[] NOT NULL,
  job_ids bigint[] NOT NULL,
  coalesced_into bigint[],
  CONSTRAINT an_event_is_fanned_out_once PRIMARY KEY (seq, occurred_at),
  CONSTRAINT a_skipped_event_has_no_jobs CHECK (NOT skipped OR cardinality(job_ids) = 0),
  CONSTRAINT each_subscription_got_a_job CHECK (cardinality(subscription_ids) = cardinality(job_ids) AND (coalesced_into IS NULL OR cardinality(coalesced_into) = cardinality(job_ids)))
) PARTITION BY RANGE (occurred_at);

CREATE TABLE session (
  id uuid NOT NULL,
  name text NOT NULL,
  version text NOT NULL,
  runs_relay boolean NOT NULL,
  started_at timestamptz NOT NULL,
  expires_at timestamptz NOT NULL,
  ended_at timestamptz,
  end_reason text,
  floor bigint[],
  master_key_ids text[],
  worker_id uuid,
  client text,
  knows_batches boolean,
  host text,
  sinks text[],
  is_piped boolean,
  is_single_run boolean,
  unopened_sinks integer[],
  timers jsonb,
  CONSTRAINT session_pkey PRIMARY KEY (id),
  CONSTRAINT an_end_has_a_reason CHECK ((ended_at IS NULL) = (end_reason IS NULL)),
  CONSTRAINT end_reason_is_known CHECK (end_reason = ANY (ARRAY['stopped'::text, 'lost'::text]))
);
CREATE INDEX session_live ON session (expires_at) WHERE ended_at IS NULL;

CREATE TABLE registration (
  session_id uuid NOT NULL,
  subscription_id integer NOT NULL,
  globs text[] NOT NULL,
  version integer,
  CONSTRAINT a_session_registers_once PRIMARY KEY (session_id, subscription_id),
  CONSTRAINT registration_session_id_fkey FOREIGN KEY (session_id) REFERENCES session(id) ON DELETE CASCADE,
  CONSTRAINT registration_subscription_id_fkey FOREIGN KEY (subscription_id) REFERENCES subscription(id)
);

CREATE TABLE lease (
  token bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  session_id uuid NOT NULL,
  job_ids bigint[] NOT NULL,
  claimed_at timestamptz NOT NULL,
  lane_ids bigint[],
  CONSTRAINT lease_pkey PRIMARY KEY (token),
  CONSTRAINT lease_session_id_fkey FOREIGN KEY (session_id) REFERENCES session(id),
  CONSTRAINT a_lease_holds_jobs CHECK (cardinality(job_ids) >= 1)
) WITH (autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=5000, toast_tuple_target=8160);
CREATE INDEX lease_of_session ON lease (session_id);

CREATE TABLE job (
  id bigint NOT NULL DEFAULT nextval('job_id_seq'::regclass),
  event_seq bigint,
  event_occurred_at timestamptz,
  due_at timestamptz NOT NULL,
  lease_token bigint,
  started_at timestamptz,
  created_at timestamptz NOT NULL,
  cancel_requested_at timestamptz,
  subscription_id integer NOT NULL,
  attempt integer NOT NULL DEFAULT 0,
  extra_attempts integer NOT NULL DEFAULT 0,
  state job_state NOT NULL DEFAULT 'pending'::job_state,
  origin job_origin NOT NULL,
  priority smallint NOT NULL,
  tenant text NOT NULL,
  last_error text,
  arguments jsonb,
  key text,
  tick_at timestamptz,
  lane_id bigint,
  place bigint,
  unreached_since timestamptz,
  attempts_before integer,
  batch_size smallint,
  batch job_batch,
  crashes smallint,
  idempotency_key uuid,
  headers jsonb,
  is_awaited boolean,
  key_hashes integer[],
  debounced_by text[],
  debounced_at timestamptz,
  behind_job_id bigint,
  start_by timestamptz,
  key_lanes bigint[],
  ended_because end_reason,
  CONSTRAINT job_pkey PRIMARY KEY (id),
  CONSTRAINT a_job_fits_its_state CHECK ( CASE WHEN lease_token IS NULL THEN state = 'pending'::job_state AND attempt >= 0 AND started_at IS NULL AND cancel_requested_at IS NULL ELSE state = 'running'::job_state AND attempt >= 1 AND started_at IS NOT NULL END) NOT VALID
) WITH (autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=20000, autovacuum_vacuum_cost_delay=0, fillfactor=45);
CREATE INDEX job_due_in_lane ON job (lane_id, priority, due_at, id) WHERE lane_id IS NOT NULL AND place IS NULL;
CREATE INDEX job_place_in_lane ON job (lane_id, place, id) WHERE place IS NOT NULL;
CREATE INDEX job_of_endpoint ON job (lane_id, event_seq, id) WHERE lane_id IS NOT NULL AND event_seq IS NOT NULL AND key IS NOT NULL;
CREATE INDEX job_to_stop ON job (id) WHERE cancel_requested_at IS NOT NULL;
CREATE INDEX job_next ON job (subscription_id, priority, due_at, id) WHERE subscription_id IS NOT NULL;
CREATE INDEX job_batches ON job (id) WHERE batch_size IS NOT NULL;
CREATE INDEX job_to_expire ON job (start_by) WHERE start_by IS NOT NULL;
CREATE INDEX job_of_key ON job (key, tenant) WHERE key IS NOT NULL AND event_seq IS NULL;

CREATE TABLE job_history (
  id bigint NOT NULL,
  event_seq bigint,
  event_occurred_at timestamptz,
  finished_at timestamptz NOT NULL,
  started_at timestamptz,
  created_at timestamptz NOT NULL,
  session_id uuid,
  subscription_id integer NOT NULL,
  attempt integer NOT NULL,
  extra_attempts integer NOT NULL,
  state job_state NOT NULL,
  origin job_origin NOT NULL,
  priority smallint NOT NULL,
  tenant text NOT NULL,
  last_error text,
  output jsonb,
  arguments jsonb,
  key text,
  tick_at timestamptz,
  attempts_before integer,
  batch_size smallint,
  batch job_batch,
  idempotency_key uuid,
  headers jsonb,
  ended_because end_reason,
  is_output_erased boolean,
  CONSTRAINT a_finished_job_is_one PRIMARY KEY (id, state, finished_at)
) PARTITION BY LIST (state);
CREATE INDEX job_history_of_endpoint ON ONLY job_history (key, event_seq) WHERE key IS NOT NULL AND event_seq IS NOT NULL;
CREATE INDEX job_history_batches ON ONLY job_history (id) WHERE batch_size IS NOT NULL;
CREATE INDEX job_history_of_key ON ONLY job_history (key, tenant) WHERE key IS NOT NULL AND event_seq IS NULL;

CREATE TABLE job_attempt (
  job_id bigint NOT NULL,
  attempt integer NOT NULL,
  started_at timestamptz NOT NULL,
  finished_at timestamptz NOT NULL,
  session_id uuid,
  outcome text NOT NULL,
  error text,
  report jsonb,
  ended_because end_reason,
  CONSTRAINT a_failed_attempt_has_an_error CHECK ((outcome <> ALL (ARRAY['retry'::text, 'discarded'::text, 'lost'::text])) OR error IS NOT NULL),
  CONSTRAINT outcome_is_known CHECK (outcome = ANY (ARRAY['retry'::text, 'snoozed'::text, 'discarded'::text, 'cancelled'::text, 'released'::text, 'lost'::text]))
) PARTITION BY RANGE (finished_at);
CREATE INDEX job_attempt_of_job ON ONLY job_attempt (job_id);

CREATE TABLE unique_key (
  hash bytea NOT NULL,
  job_id bigint NOT NULL,
  enqueued_at timestamptz NOT NULL,
  looked_at timestamptz NOT NULL,
  earlier_job_ids bigint[],
  kept_until timestamptz,
  ended_as job_state,
  portable_hash bytea,
  tenant_hash bigint,
  timer_time timestamptz,
  CONSTRAINT unique_key_pkey PRIMARY KEY (hash),
  CONSTRAINT hash_is_sha256 CHECK (octet_length(hash) = 32)
) WITH (fillfactor=70, autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=20000);
CREATE INDEX unique_key_looked ON unique_key (looked_at);
CREATE INDEX unique_key_of_job ON unique_key (job_id);

CREATE TABLE periodic (
  id integer NOT NULL GENERATED ALWAYS AS IDENTITY,
  name text COLLATE "C" NOT NULL,
  kind text COLLATE "C" NOT NULL,
  cron text NOT NULL,
  time_zone text NOT NULL,
  arguments jsonb NOT NULL,
  priority smallint,
  catch_up text NOT NULL,
  catch_up_max integer NOT NULL,
  version integer NOT NULL,
  declared_at timestamptz NOT NULL,
  paused_at timestamptz,
  next_due_at timestamptz,
  last_tick_at timestamptz,
  last_job_id bigint,
  last_state job_state,
  last_finished_at timestamptz,
  last_error text,
  CONSTRAINT periodic_pkey PRIMARY KEY (id),
  CONSTRAINT periodic_name_is_unique UNIQUE (name),
  CONSTRAINT a_result_has_a_job CHECK (last_state IS NULL OR last_job_id IS NOT NULL),
  CONSTRAINT catch_up_is_bounded CHECK (catch_up_max >= 1 AND catch_up_max <= 1000),
  CONSTRAINT catch_up_is_known CHECK (catch_up = ANY (ARRAY['skip'::text, 'once'::text, 'all'::text])),
  CONSTRAINT cron_is_short CHECK (octet_length(cron) >= 1 AND octet_length(cron) <= 255),
  CONSTRAINT name_is_well_formed CHECK (name ~ '^[A-Za-z0-9._-]{1,128}$'::text),
  CONSTRAINT priority_is_known CHECK (priority >= 1 AND priority <= 4),
  CONSTRAINT time_zone_is_short CHECK (octet_length(time_zone) >= 1 AND octet_length(time_zone) <= 128),
  CONSTRAINT version_is_positive CHECK (version >= 1)
);
CREATE INDEX periodic_due ON periodic (next_due_at) WHERE paused_at IS NULL;

CREATE TABLE periodic_tick (
  periodic_id integer NOT NULL,
  tick_at timestamptz NOT NULL,
  job_id bigint NOT NULL,
  CONSTRAINT a_tick_is_enqueued_once PRIMARY KEY (periodic_id, tick_at),
  CONSTRAINT periodic_tick_periodic_id_fkey FOREIGN KEY (periodic_id) REFERENCES periodic(id) ON DELETE CASCADE
);

CREATE TABLE watch (
  id integer NOT NULL GENERATED ALWAYS AS IDENTITY,
  schema_name text NOT NULL,
  table_name text NOT NULL,
  type text COLLATE "C" NOT NULL,
  subject text NOT NULL,
  key text,
  tenant text NOT NULL,
  columns text[] NOT NULL,
  include text NOT NULL,
  watched_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  bound text[],
  named_only boolean NOT NULL DEFAULT false,
  all_columns boolean,
  timer jsonb,
  tombstones boolean NOT NULL DEFAULT false,
  CONSTRAINT watch_pkey PRIMARY KEY (id),
  CONSTRAINT a_table_is_watched_once_for_a_type UNIQUE (schema_name, table_name, type) DEFERRABLE,
  CONSTRAINT a_timer_has_a_kind CHECK ((timer IS NOT NULL) = starts_with(type, 'timer:'::text)),
  CONSTRAINT columns_are_some CHECK (cardinality(columns) >= 1 AND cardinality(columns) <= 1600),
  CONSTRAINT include_is_known CHECK (include = ANY (ARRAY['none'::text, 'new'::text, 'old'::text, 'both'::text]))
);
CREATE UNIQUE INDEX a_kind_has_one_timer ON watch (type) WHERE timer IS NOT NULL;

CREATE TABLE alert (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  cause text NOT NULL,
  about text NOT NULL,
  details jsonb NOT NULL,
  raised_at timestamptz NOT NULL,
  seen_at timestamptz NOT NULL,
  cleared_at timestamptz,
  told text,
  CONSTRAINT alert_pkey PRIMARY KEY (id),
  CONSTRAINT an_alert_is_seen_before_it_is_cleared CHECK (cleared_at >= seen_at),
  CONSTRAINT cause_is_known CHECK (cause = ANY (ARRAY['backlog'::text, 'old_backlog'::text, 'poisoned_events'::text, 'discarded_jobs'::text, 'disabled_endpoint'::text, 'failing_endpoint'::text, 'held_snapshot'::text, 'notification_queue'::text, 'pinned_events'::text])),
  CONSTRAINT details_are_an_object CHECK (jsonb_typeof(details) = 'object'::text),
  CONSTRAINT told_is_known CHECK (told = ANY (ARRAY['raised'::text, 'cleared'::text]))
);
CREATE UNIQUE INDEX alert_is_raised_once ON alert (cause, about) WHERE cleared_at IS NULL;
CREATE INDEX alert_cleared ON alert (cleared_at) WHERE cleared_at IS NOT NULL;

CREATE TABLE sample (
  at timestamptz NOT NULL,
  recorded bigint NOT NULL,
  enqueued bigint NOT NULL,
  completed bigint NOT NULL,
  failed bigint NOT NULL,
  owed bigint NOT NULL,
  owed_age_ms bigint,
  unfinished bigint NOT NULL,
  batched bigint,
  failures bigint,
  CONSTRAINT sample_pkey PRIMARY KEY (at)
);

CREATE TABLE lane (
  id bigint NOT NULL,
  subscription_id integer NOT NULL,
  version bigint NOT NULL DEFAULT 1,
  is_full boolean NOT NULL DEFAULT false,
  in_order boolean NOT NULL DEFAULT false,
  next_due_at timestamptz,
  served_at timestamptz,
  token_at timestamptz,
  bucket_full_at timestamptz,
  held_until timestamptz,
  turn_at timestamptz GENERATED ALWAYS AS ( CASE WHEN next_due_at IS NOT NULL AND NOT is_full THEN GREATEST(next_due_at, served_at, token_at, held_until) ELSE NULL::timestamptz END) STORED,
  running bigint[] NOT NULL DEFAULT '{}'::bigint[],
  running_max integer,
  rate_jobs integer,
  rate_per_ms bigint,
  held lane_held,
  held_reason text,
  held_job_id bigint,
  held_at timestamptz,
  tenant text,
  key text,
  is_hold_requested boolean,
  CONSTRAINT lane_pkey PRIMARY KEY (id),
  CONSTRAINT a_rate_is_whole CHECK ((rate_jobs IS NULL) = (rate_per_ms IS NULL) AND rate_jobs >= 1 AND rate_jobs <= 1000000 AND rate_per_ms >= 1 AND rate_per_ms <= 86400000),
  CONSTRAINT a_run_in_order_is_short CHECK (NOT in_order OR cardinality(running) <= 16),
  CONSTRAINT limit_is_sane CHECK (running_max >= 1 AND running_max <= 1000),
  CONSTRAINT running_is_bounded CHECK (cardinality(running) <= 10000) NOT VALID,
  CONSTRAINT what_is_held_has_a_name CHECK ((held IS NULL) = (held_at IS NULL) AND (held IS NULL OR tenant IS NOT NULL AND key IS NOT NULL) AND (held_until IS NULL OR held IS NOT NULL))
) WITH (autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=5000, autovacuum_vacuum_cost_delay=0);
CREATE INDEX lane_turn ON lane (subscription_id, turn_at) WHERE turn_at IS NOT NULL;
CREATE INDEX lane_held ON lane (subscription_id, held_at) WHERE held IS NOT NULL;

CREATE TABLE lane_call (
  subscription_id integer NOT NULL,
  lane_id bigint NOT NULL,
  due_at timestamptz NOT NULL
) WITH (autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=20000, autovacuum_vacuum_cost_delay=0);
CREATE INDEX lane_call_due ON lane_call (subscription_id, due_at);

CREATE TABLE access_key (
  is_the_only_one boolean NOT NULL DEFAULT true,
  key bytea NOT NULL DEFAULT (uuid_send(gen_random_uuid()) || uuid_send(gen_random_uuid())) || uuid_send(gen_random_uuid()),
  CONSTRAINT access_key_pkey PRIMARY KEY (is_the_only_one),
  CONSTRAINT the_key_is_long CHECK (octet_length(key) >= 32),
  CONSTRAINT there_is_one_key CHECK (is_the_only_one)
);

CREATE TABLE access_token (
  id integer NOT NULL GENERATED ALWAYS AS IDENTITY,
  name text COLLATE "C" NOT NULL,
  role text NOT NULL,
  hash bytea NOT NULL,
  created_at timestamptz NOT NULL,
  expires_at timestamptz NOT NULL,
  revoked_at timestamptz,
  used_at timestamptz,
  handles text[] NOT NULL DEFAULT '{}'::text[],
  CONSTRAINT access_token_pkey PRIMARY KEY (id),
  CONSTRAINT a_token_is_known_by_its_hash UNIQUE (hash),
  CONSTRAINT a_token_expires CHECK (expires_at > created_at AND expires_at <= (created_at + '3660 days'::interval)),
  CONSTRAINT only_a_consumer_names_handlers CHECK (role = 'consumer'::text OR handles = '{}'::text[]),
  CONSTRAINT role_is_known CHECK (role = ANY (ARRAY['viewer'::text, 'operator'::text, 'admin'::text, 'producer'::text, 'consumer'::text])),
  CONSTRAINT token_hash_is_sha256 CHECK (octet_length(hash) = 32),
  CONSTRAINT token_name_is_short CHECK (octet_length(name) >= 1 AND octet_length(name) <= 128)
);
CREATE UNIQUE INDEX token_name_is_unique ON access_token (name) WHERE revoked_at IS NULL;

CREATE TABLE web_session (
  hash bytea NOT NULL,
  token_id integer NOT NULL,
  created_at timestamptz NOT NULL,
  expires_at timestamptz NOT NULL,
  CONSTRAINT web_session_pkey PRIMARY KEY (hash),
  CONSTRAINT web_session_token_id_fkey FOREIGN KEY (token_id) REFERENCES access_token(id),
  CONSTRAINT session_hash_is_sha256 CHECK (octet_length(hash) = 32)
);
CREATE INDEX web_session_expiry ON web_session (expires_at);

CREATE TABLE audit (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  at timestamptz NOT NULL,
  actor text NOT NULL,
  via text NOT NULL,
  action text NOT NULL,
  target text NOT NULL,
  CONSTRAINT audit_pkey PRIMARY KEY (id),
  CONSTRAINT action_is_short CHECK (octet_length(action) >= 1 AND octet_length(action) <= 128),
  CONSTRAINT actor_is_short CHECK (octet_length(actor) >= 1 AND octet_length(actor) <= 255),
  CONSTRAINT target_is_short CHECK (octet_length(target) <= 4096),
  CONSTRAINT via_is_known CHECK (via = ANY (ARRAY['cli'::text, 'api'::text, 'panel'::text, 'portal'::text, 'program'::text]))
);
CREATE INDEX audit_target ON audit (target, id);

CREATE TABLE inbox (
  day date NOT NULL,
  id uuid NOT NULL,
  consumer inbox_consumer NOT NULL,
  replay inbox_replay NOT NULL,
  CONSTRAINT an_event_is_first_once PRIMARY KEY (consumer, id, replay, day)
) PARTITION BY RANGE (day);

CREATE TABLE queue (
  name text COLLATE "C" NOT NULL,
  running_max integer,
  paused_at timestamptz,
  pull_waited_at timestamptz,
  CONSTRAINT queue_pkey PRIMARY KEY (name),
  CONSTRAINT limit_is_sane CHECK (running_max >= 1 AND running_max <= 100000),
  CONSTRAINT queue_is_well_formed CHECK (name ~ '^[A-Za-z0-9._-]{1,128}$'::text)
);

CREATE TABLE queue_share (
  queue text COLLATE "C" NOT NULL,
  session_id uuid NOT NULL,
  places integer NOT NULL,
  CONSTRAINT a_session_has_one_share PRIMARY KEY (queue, session_id),
  CONSTRAINT queue_share_queue_fkey FOREIGN KEY (queue) REFERENCES queue(name) ON DELETE CASCADE,
  CONSTRAINT queue_share_session_id_fkey FOREIGN KEY (session_id) REFERENCES session(id) ON DELETE CASCADE,
  CONSTRAINT places_are_counted CHECK (places >= 0)
);

CREATE TABLE endpoint (
  id bigint NOT NULL GENERATED BY DEFAULT AS IDENTITY,
  tenant event_tenant NOT NULL,
  url text NOT NULL,
  description text NOT NULL,
  globs text[] NOT NULL,
  subjects text[],
  subject_patterns text[],
  filter jsonpath,
  format text NOT NULL,
  header_names text[] NOT NULL,
  headers_key_id text,
  headers_sealed bytea,
  permanent_statuses smallint[] NOT NULL,
  running_max integer NOT NULL,
  rate_jobs integer,
  rate_per_ms bigint,
  created_at timestamptz NOT NULL,
  consented_at timestamptz,
  disabled_at timestamptz,
  disabled_reason text,
  failing_since timestamptz,
  last_failure_at timestamptz,
  last_error text,
  failures integer NOT NULL DEFAULT 0,
  warned_percent smallint NOT NULL DEFAULT 0,
  is_given_up boolean NOT NULL DEFAULT false,
  allowed_per_minute integer,
  label text,
  tenant_description text,
  oauth_token_url text,
  oauth_client_id text,
  oauth_client_auth text,
  oauth_scope text,
  oauth_audience text,
  login_secrets text[] NOT NULL DEFAULT '{}'::text[],
  client_certificate_expires_at timestamptz,
  style jsonb,
  CONSTRAINT endpoint_pkey PRIMARY KEY (id),
  CONSTRAINT a_rate_is_whole CHECK ((rate_jobs IS NULL) = (rate_per_ms IS NULL)),
  CONSTRAINT allowed_rate_is_sane CHECK (allowed_per_minute >= 1 AND allowed_per_minute <= 1000000),
  CONSTRAINT description_fits CHECK (octet_length(description) <= 1024),
  CONSTRAINT disabled_has_a_reason CHECK ((disabled_at IS NULL) = (disabled_reason IS NULL)),
  CONSTRAINT failing_has_a_last_time CHECK ((failing_since IS NULL) = (last_failure_at IS NULL) AND (failing_since IS NULL) = (failures = 0)),
  CONSTRAINT format_is_known CHECK (format = ANY (ARRAY['standard'::text, 'binary'::text, 'structured'::text])),
  CONSTRAINT globs_are_few CHECK (cardinality(globs) >= 1 AND cardinality(globs) <= 100),
  CONSTRAINT headers_are_sealed CHECK ((cardinality(header_names || login_secrets) > 0 OR style IS NOT NULL) = (headers_sealed IS NOT NULL) AND (headers_sealed IS NULL) = (headers_key_id IS NULL) AND cardinality(header_names) <= 20) NOT VALID,
  CONSTRAINT label_fits CHECK (octet_length(label) <= 255) NOT VALID,
  CONSTRAINT oauth_is_whole CHECK (oauth_token_url IS NULL OR oauth_client_id IS NOT NULL AND login_secrets <> '{}'::text[]) NOT VALID,
  CONSTRAINT running_is_bounded CHECK (running_max >= 1 AND running_max <= 1000),
  CONSTRAINT subjects_are_few CHECK (cardinality(subjects) >= 1 AND cardinality(subjects) <= 100),
  CONSTRAINT subjects_have_patterns CHECK (NOT cardinality(subjects) IS DISTINCT FROM cardinality(subject_patterns)),
  CONSTRAINT tenant_description_fits CHECK (octet_length(tenant_description) <= 1024) NOT VALID,
  CONSTRAINT url_fits CHECK (octet_length(url) >= 1 AND octet_length(url) <= 4096),
  CONSTRAINT warned_is_known CHECK (warned_percent = ANY (ARRAY[0, 50, 90]))
);
CREATE INDEX endpoint_of_tenant ON endpoint (tenant, id);
CREATE INDEX endpoint_failing ON endpoint (failing_since) WHERE failing_since IS NOT NULL AND disabled_at IS NULL;
CREATE INDEX endpoint_given_up ON endpoint (disabled_at) WHERE is_given_up;

CREATE TABLE endpoint_glob (
  tenant event_tenant NOT NULL,
  glob text COLLATE "C" NOT NULL,
  endpoint_id bigint NOT NULL,
  CONSTRAINT an_endpoint_has_a_glob_once PRIMARY KEY (tenant, glob, endpoint_id),
  CONSTRAINT endpoint_glob_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES endpoint(id) ON DELETE CASCADE
);
CREATE INDEX endpoint_glob_of_endpoint ON endpoint_glob (endpoint_id);

CREATE TABLE endpoint_type (
  type text COLLATE "C" NOT NULL,
  glob text COLLATE "C" NOT NULL,
  CONSTRAINT a_glob_matches_a_type_once PRIMARY KEY (type, glob)
);

CREATE TABLE endpoint_secret (
  id bigint NOT NULL GENERATED BY DEFAULT AS IDENTITY,
  endpoint_id bigint NOT NULL,
  key_id text NOT NULL,
  sealed bytea NOT NULL,
  public_key text,
  created_at timestamptz NOT NULL,
  expires_at timestamptz,
  CONSTRAINT endpoint_secret_pkey PRIMARY KEY (id),
  CONSTRAINT endpoint_secret_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES endpoint(id) ON DELETE CASCADE
);
CREATE INDEX endpoint_secret_of_endpoint ON endpoint_secret (endpoint_id, id);
CREATE UNIQUE INDEX one_secret_is_current ON endpoint_secret (endpoint_id) WHERE expires_at IS NULL;

CREATE TABLE endpoint_fanout (
  job_id bigint NOT NULL,
  after_endpoint_id bigint NOT NULL,
  CONSTRAINT endpoint_fanout_pkey PRIMARY KEY (job_id)
);

CREATE TABLE applied (
  file text COLLATE "C" NOT NULL,
  section text NOT NULL,
  name text NOT NULL,
  subscription_id integer,
  periodic_id integer,
  endpoint_id bigint,
  watch_id integer,
  applied_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  CONSTRAINT a_file_has_a_name_once PRIMARY KEY (file, section, name),
  CONSTRAINT applied_endpoint_id_fkey FOREIGN KEY (endpoint_id) REFERENCES endpoint(id) ON DELETE CASCADE,
  CONSTRAINT applied_periodic_id_fkey FOREIGN KEY (periodic_id) REFERENCES periodic(id) ON DELETE CASCADE,
  CONSTRAINT applied_subscription_id_fkey FOREIGN KEY (subscription_id) REFERENCES subscription(id) ON DELETE CASCADE,
  CONSTRAINT applied_watch_id_fkey FOREIGN KEY (watch_id) REFERENCES watch(id) ON DELETE CASCADE,
  CONSTRAINT file_is_well_formed CHECK (file ~ '^[A-Za-z0-9._-]{1,128}$'::text),
  CONSTRAINT it_is_one_thing CHECK (num_nonnulls(subscription_id, periodic_id, endpoint_id, watch_id) = 1)
);

CREATE TABLE request_key (
  hash bytea NOT NULL,
  request bytea NOT NULL,
  made bigint,
  at timestamptz NOT NULL,
  result text,
  CONSTRAINT request_key_pkey PRIMARY KEY (hash),
  CONSTRAINT request_hashes_are_sha256 CHECK (octet_length(hash) = 32 AND octet_length(request) = 32),
  CONSTRAINT result_is_known CHECK (result = ANY (ARRAY['inserted'::text, 'exists'::text, 'replaced'::text]))
);
CREATE INDEX request_key_age ON request_key (at);

CREATE TABLE routing_history (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  source text COLLATE "C" NOT NULL,
  key text COLLATE "C" NOT NULL,
  settings jsonb NOT NULL,
  routing_version bigint NOT NULL,
  replaced_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  is_deleted boolean NOT NULL,
  CONSTRAINT routing_history_pkey PRIMARY KEY (id)
);
CREATE INDEX routing_history_of_row ON routing_history (source, key, id);
CREATE INDEX routing_history_deleted ON routing_history ((settings ->> 'tenant'::text), replaced_at) WHERE is_deleted;

CREATE TABLE backlog_limit (
  scope text NOT NULL,
  name text COLLATE "C" NOT NULL,
  backlog_max integer NOT NULL,
  backlog bigint NOT NULL DEFAULT 0,
  is_refusing boolean NOT NULL DEFAULT false,
  counted_seq bigint NOT NULL DEFAULT 0,
  measured_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  due_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  CONSTRAINT backlog_limit_pkey PRIMARY KEY (scope, name),
  CONSTRAINT backlog_limit_is_sane CHECK (backlog_max >= 1 AND backlog_max <= 1000000),
  CONSTRAINT scope_is_known CHECK (scope = ANY (ARRAY['tenant'::text, 'type'::text]))
);

CREATE TABLE erasure (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  selection_hash bytea NOT NULL,
  reference text,
  counts jsonb NOT NULL DEFAULT '{}'::jsonb,
  continued_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  CONSTRAINT erasure_pkey PRIMARY KEY (id),
  CONSTRAINT a_selection_has_one_erasure UNIQUE (selection_hash)
);

CREATE TABLE adoption (
  id integer NOT NULL GENERATED BY DEFAULT AS IDENTITY,
  schema_name text NOT NULL,
  table_name text NOT NULL,
  mapping jsonb NOT NULL,
  phase text NOT NULL,
  taken_over bigint NOT NULL,
  adopted_at timestamptz NOT NULL,
  finished_at timestamptz,
  continued_at timestamptz NOT NULL DEFAULT now(),
  known_as text[],
  drained_to bigint,
  home text[],
  CONSTRAINT adoption_pkey PRIMARY KEY (id),
  CONSTRAINT phase_is_known CHECK (phase = ANY (ARRAY['copying'::text, 'draining'::text, 'forwarding'::text]))
);

CREATE TABLE adoption_row (
  id bigint NOT NULL GENERATED BY DEFAULT AS IDENTITY,
  adoption_id integer NOT NULL,
  is_new boolean NOT NULL,
  source jsonb NOT NULL,
  problem text,
  event_id uuid,
  occurred_at timestamptz NOT NULL,
  type text,
  tenant text NOT NULL,
  subject text,
  key text,
  data jsonb,
  body bytea,
  content_type text,
  headers jsonb,
  CONSTRAINT adoption_row_pkey PRIMARY KEY (id)
);
CREATE INDEX adoption_row_waiting ON adoption_row (adoption_id, is_new, id) WHERE problem IS NULL;
CREATE INDEX adoption_row_by_key ON adoption_row (adoption_id, key, is_new, id);
CREATE INDEX adoption_row_set_aside ON adoption_row (adoption_id, id) WHERE problem IS NOT NULL;

CREATE TABLE retention_rule (
  glob text COLLATE "C" NOT NULL,
  pattern text NOT NULL,
  retention interval NOT NULL,
  plan_file text COLLATE "C",
  CONSTRAINT retention_rule_pkey PRIMARY KEY (glob),
  CONSTRAINT retention_is_bounded CHECK (retention >= '1 day'::interval AND retention <= '3650 days'::interval)
);

CREATE TABLE day_inventory (
  day date NOT NULL,
  types jsonb NOT NULL,
  last_seq bigint,
  pinned bigint NOT NULL DEFAULT 0,
  copying text[],
  copied_to bigint,
  owed bigint[],
  CONSTRAINT day_inventory_pkey PRIMARY KEY (day),
  CONSTRAINT a_copy_has_its_progress CHECK (num_nulls(copying, copied_to, owed) = ANY (ARRAY[0, 3]))
);

CREATE TABLE replay (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  subscription_id integer NOT NULL,
  is_backfill boolean NOT NULL DEFAULT false,
  keeps_paused boolean NOT NULL DEFAULT false,
  since timestamptz,
  since_seq bigint,
  until timestamptz,
  globs text[] NOT NULL DEFAULT '{}'::text[],
  type_pattern text,
  key text,
  tenant text,
  missed_only boolean NOT NULL DEFAULT false,
  routing_version bigint NOT NULL,
  rate integer,
  backlog_max integer NOT NULL DEFAULT 1000,
  phase text NOT NULL DEFAULT 'counting'::text,
  after_seq bigint NOT NULL DEFAULT 0,
  last_seq bigint NOT NULL,
  days jsonb,
  events bigint NOT NULL DEFAULT 0,
  min_seq bigint,
  max_seq bigint,
  oldest_at timestamptz,
  newest_at timestamptz,
  jobs bigint NOT NULL DEFAULT 0,
  backlog bigint NOT NULL DEFAULT 0,
  measured_since timestamptz,
  measured_after bigint NOT NULL DEFAULT 0,
  created_at timestamptz NOT NULL DEFAULT now(),
  due_at timestamptz NOT NULL DEFAULT now(),
  advanced_at timestamptz NOT NULL DEFAULT now(),
  paused_at timestamptz,
  finished_at timestamptz,
  last_error text,
  stuck bigint NOT NULL DEFAULT 0,
  excused bigint NOT NULL DEFAULT 0,
  unstarted bigint NOT NULL DEFAULT '-1'::integer,
  CONSTRAINT replay_pkey PRIMARY KEY (id),
  CONSTRAINT an_end_iff_finished CHECK ((phase = ANY (ARRAY['completed'::text, 'cancelled'::text])) = (finished_at IS NOT NULL)),
  CONSTRAINT limits_are_sane CHECK (rate >= 1 AND rate <= 1000000 AND backlog_max >= 1 AND backlog_max <= 100000),
  CONSTRAINT phase_is_known CHECK (phase = ANY (ARRAY['counting'::text, 'sending'::text, 'finishing'::text, 'completed'::text, 'cancelled'::text]))
) WITH (fillfactor=50);
CREATE UNIQUE INDEX one_replay_sends_at_a_time ON replay (subscription_id) WHERE phase = ANY (ARRAY['counting'::text, 'sending'::text]);
CREATE INDEX replay_unfinished ON replay (id) WHERE finished_at IS NULL;

CREATE TABLE replay_job (
  event_seq bigint NOT NULL,
  replay_id bigint NOT NULL,
  job_id bigint NOT NULL,
  is_cancelled boolean NOT NULL DEFAULT false,
  CONSTRAINT a_replay_sends_an_event_once PRIMARY KEY (event_seq, replay_id)
);
CREATE INDEX replay_job_of_replay ON replay_job (replay_id);

CREATE TABLE job_step (
  job_id bigint NOT NULL,
  started_at timestamptz NOT NULL,
  finished_at timestamptz,
  check_at timestamptz NOT NULL,
  due_at timestamptz,
  since timestamptz,
  subject_hash bigint,
  event_seq bigint,
  bytes integer NOT NULL DEFAULT 0,
  name text COLLATE "C" NOT NULL,
  tenant text NOT NULL,
  type text COLLATE "C",
  subject text,
  output jsonb,
  output_text text,
  ordinal integer,
  bytes_before bigint,
  event_occurred_at timestamptz,
  listed_up_to bigint,
  kind text,
  lease_token bigint,
  failures integer,
  is_handled boolean,
  selection jsonb,
  search_seq bigint,
  discard_event_id uuid,
  first_version integer,
  highest_version integer,
  outline jsonb,
  differences jsonb,
  hold jsonb,
  cancel_event_id uuid,
  digests bytea,
  passed_event_ids uuid[],
  has_log boolean,
  unseen_steps text[],
  has_dropped_output boolean,
  CONSTRAINT a_step_is_stored_once PRIMARY KEY (job_id, name),
  CONSTRAINT only_a_wait_is_unfinished CHECK (finished_at IS NOT NULL OR due_at IS NOT NULL),
  CONSTRAINT versions_are_positive CHECK ((first_version IS NULL) = (highest_version IS NULL) AND LEAST(first_version, highest_version) >= 1) NOT VALID
);
CREATE INDEX job_step_to_check ON job_step (check_at) WHERE check_at IS NOT NULL;
CREATE INDEX job_step_waiting ON job_step (subject_hash, job_id) WHERE subject_hash IS NOT NULL AND finished_at IS NULL;
CREATE INDEX job_step_in_order ON job_step (job_id, ordinal) WHERE ordinal IS NOT NULL;
CREATE INDEX job_step_of_event ON job_step (job_id, subject_hash, event_seq) WHERE event_seq IS NOT NULL;
CREATE INDEX job_step_to_renumber ON job_step (event_seq, job_id) WHERE event_seq IS NOT NULL;
CREATE INDEX job_step_of_children ON job_step (subject) WHERE kind = 'children'::text;
CREATE INDEX job_step_held ON job_step (job_id) WHERE hold IS NOT NULL;
CREATE INDEX job_step_unseen ON job_step (job_id) WHERE unseen_steps IS NOT NULL;

CREATE TABLE awaited_type (
  type text COLLATE "C" NOT NULL,
  kept_until timestamptz NOT NULL,
  unread_seq bigint DEFAULT '9223372036854775807'::bigint,
  pattern text,
  CONSTRAINT awaited_type_pkey PRIMARY KEY (type)
);

CREATE TABLE listed_event (
  subject_hash bigint NOT NULL,
  occurred_at timestamptz NOT NULL,
  seq bigint NOT NULL,
  id bigint DEFAULT nextval('listing_seq'::regclass),
  CONSTRAINT listed_event_pkey PRIMARY KEY (subject_hash, occurred_at, seq)
);
CREATE INDEX listed_event_age ON listed_event (occurred_at) WHERE seq > 0;
CREATE INDEX listed_event_in_order ON listed_event (subject_hash, id) WHERE id IS NOT NULL;

CREATE TABLE wait_feed (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  created_at timestamptz NOT NULL DEFAULT now(),
  first_at timestamptz NOT NULL,
  last_at timestamptz NOT NULL,
  seqs bigint[] NOT NULL,
  CONSTRAINT wait_feed_pkey PRIMARY KEY (id)
) WITH (autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=5000, toast_tuple_target=8160);

CREATE TABLE wait_call (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  created_at timestamptz NOT NULL DEFAULT now(),
  due_at timestamptz NOT NULL DEFAULT now(),
  subject_hash bigint NOT NULL,
  first_job_id bigint NOT NULL DEFAULT 0,
  last_job_id bigint NOT NULL DEFAULT '9223372036854775807'::bigint,
  CONSTRAINT wait_call_pkey PRIMARY KEY (due_at, id)
) WITH (autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=5000);
CREATE INDEX wait_call_by_id ON wait_call (id);

CREATE TABLE job_group (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  closed_at timestamptz,
  finished_at timestamptz,
  awaited_job_id bigint,
  tenant text NOT NULL,
  name text NOT NULL,
  type text COLLATE "C",
  counts jsonb,
  cancelled_at timestamptz,
  cancel_from bigint,
  is_detached boolean,
  owner_hashes bigint[],
  CONSTRAINT job_group_pkey PRIMARY KEY (id),
  CONSTRAINT a_group_name_is_unique UNIQUE (tenant, name),
  CONSTRAINT a_closed_group_has_a_type CHECK ((closed_at IS NULL) = (type IS NULL))
);
CREATE INDEX job_group_unfinished ON job_group (id) WHERE finished_at IS NULL;
CREATE INDEX job_group_closed ON job_group (id) WHERE finished_at IS NULL AND closed_at IS NOT NULL;
CREATE INDEX job_group_finished ON job_group (finished_at) WHERE finished_at IS NOT NULL;
CREATE INDEX job_group_of_name ON job_group (name, lower(btrim(tenant) COLLATE "C")) WHERE finished_at IS NULL AND name <> ''::text;
CREATE INDEX job_group_finished_by_type ON job_group (COALESCE(type, ''::text), finished_at) WHERE finished_at IS NOT NULL;
CREATE INDEX job_group_of_application ON job_group (id) WHERE COALESCE(type, ''::text) <> ALL (ARRAY['postrider.children'::text, 'postrider.orphans'::text]);

CREATE TABLE group_member (
  group_id bigint NOT NULL,
  job_id bigint NOT NULL,
  ended_as job_state,
  was_found boolean NOT NULL,
  place integer,
  output jsonb,
  error text,
  CONSTRAINT a_job_joins_a_group_once PRIMARY KEY (group_id, job_id)
);
CREATE INDEX group_member_of_job ON group_member (job_id) WHERE job_id > 0;
CREATE INDEX group_member_in_order ON group_member (group_id, place) WHERE place IS NOT NULL;

CREATE TABLE source (
  name text COLLATE "C" NOT NULL,
  tenant event_tenant NOT NULL,
  settings jsonb NOT NULL,
  key_id text NOT NULL,
  sealed bytea NOT NULL,
  old_secret_expires_at timestamptz,
  revision uuid NOT NULL DEFAULT gen_random_uuid(),
  plan_file text COLLATE "C",
  created_at timestamptz NOT NULL DEFAULT now(),
  updated_at timestamptz NOT NULL DEFAULT now(),
  large_body_bytes_max integer,
  CONSTRAINT source_pkey PRIMARY KEY (name),
  CONSTRAINT a_large_limit_is_over_4_mib CHECK (large_body_bytes_max > 4194304),
  CONSTRAINT name_is_a_segment CHECK (name ~ '^[A-Za-z0-9_-]{1,64}$'::text)
);

CREATE TABLE source_outcome (
  source text COLLATE "C" NOT NULL,
  outcome text COLLATE "C" NOT NULL,
  requests bigint NOT NULL,
  first_at timestamptz NOT NULL,
  last_at timestamptz NOT NULL,
  reason text,
  CONSTRAINT source_outcome_pkey PRIMARY KEY (source, outcome),
  CONSTRAINT source_outcome_source_fkey FOREIGN KEY (source) REFERENCES source(name) ON DELETE CASCADE
);

CREATE TABLE watch_snapshot (
  watch_id integer NOT NULL,
  definition bytea,
  after_key text[],
  last_value text,
  rows bigint NOT NULL DEFAULT 0,
  estimated_rows bigint,
  advanced_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  finished_at timestamptz,
  since timestamptz,
  forgotten_from timestamptz,
  forgotten_until timestamptz,
  memory_form jsonb,
  CONSTRAINT watch_snapshot_pkey PRIMARY KEY (watch_id),
  CONSTRAINT watch_snapshot_watch_id_fkey FOREIGN KEY (watch_id) REFERENCES watch(id) ON DELETE CASCADE,
  CONSTRAINT a_finished_snapshot_keeps_no_key CHECK (finished_at IS NULL OR num_nonnulls(after_key, last_value) = 0)
);

CREATE TABLE fleet_process (
  id uuid NOT NULL,
  service text NOT NULL,
  name text NOT NULL,
  expires_at timestamptz NOT NULL,
  list bigint NOT NULL,
  list_problem text,
  reports jsonb NOT NULL,
  failing text[] NOT NULL,
  CONSTRAINT fleet_process_pkey PRIMARY KEY (id)
);

CREATE TABLE fleet_lease (
  service text NOT NULL,
  session_id uuid NOT NULL,
  CONSTRAINT fleet_lease_pkey PRIMARY KEY (service)
);

CREATE TABLE fleet_join (
  name text NOT NULL,
  joined_at timestamptz NOT NULL DEFAULT now(),
  home text[],
  CONSTRAINT fleet_join_pkey PRIMARY KEY (name)
);

CREATE TABLE tenant_move (
  id uuid NOT NULL,
  tenant text,
  tenant_hash bytea NOT NULL,
  shard bigint,
  source text NOT NULL,
  target text NOT NULL,
  is_target boolean NOT NULL,
  started_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  switched_at timestamptz,
  finished_at timestamptz,
  pass text,
  after_key text,
  is_releasing boolean NOT NULL DEFAULT false,
  CONSTRAINT tenant_move_pkey PRIMARY KEY (id)
);
CREATE UNIQUE INDEX one_move_at_a_time ON tenant_move ((true)) WHERE finished_at IS NULL;

CREATE TABLE tenant_move_row (
  kind text NOT NULL,
  old_id bigint NOT NULL,
  new_id bigint NOT NULL,
  place bigint,
  CONSTRAINT a_row_is_copied_once PRIMARY KEY (kind, old_id)
);
CREATE INDEX tenant_move_row_in_order ON tenant_move_row (place, new_id) WHERE place IS NOT NULL;

CREATE TABLE subscription_sample (
  at timestamptz NOT NULL,
  subscription_id integer NOT NULL,
  minutes smallint NOT NULL DEFAULT 1,
  is_partial boolean NOT NULL DEFAULT false,
  completed bigint NOT NULL DEFAULT 0,
  failed bigint NOT NULL DEFAULT 0,
  discarded bigint NOT NULL DEFAULT 0,
  timed bigint NOT NULL DEFAULT 0,
  total_us bigint NOT NULL DEFAULT 0,
  longest_us bigint NOT NULL DEFAULT 0,
  lag_ms bigint NOT NULL DEFAULT 0,
  CONSTRAINT subscription_sample_pkey PRIMARY KEY (subscription_id, at, minutes)
) WITH (fillfactor=70);
CREATE INDEX subscription_sample_age ON subscription_sample (minutes, at);

CREATE TABLE scan_position (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  queue text COLLATE "C" NOT NULL,
  unhandled int8multirange NOT NULL,
  CONSTRAINT scan_position_pkey PRIMARY KEY (queue, id)
) WITH (autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=5000);

CREATE TABLE group_call (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  group_id bigint,
  job_id bigint,
  CONSTRAINT group_call_pkey PRIMARY KEY (id),
  CONSTRAINT a_call_names_a_group_or_a_job CHECK (num_nonnulls(group_id, job_id) = 1)
) WITH (autovacuum_vacuum_scale_factor=0.0, autovacuum_vacuum_threshold=5000);

CREATE TABLE tenant_move_claim (
  job_id bigint NOT NULL,
  portable_hash bytea NOT NULL,
  states text[] NOT NULL,
  unique_for interval,
  replaces boolean NOT NULL,
  CONSTRAINT tenant_move_claim_pkey PRIMARY KEY (job_id)
);

CREATE TABLE app_declaration (
  object text COLLATE "C" NOT NULL,
  app_id uuid NOT NULL,
  app_name text,
  has_run boolean NOT NULL DEFAULT false,
  dropped_at timestamptz,
  pauses boolean NOT NULL,
  paused_at timestamptz,
  CONSTRAINT an_object_has_one_app PRIMARY KEY (object),
  CONSTRAINT app_name_is_short CHECK (octet_length(app_name) >= 1 AND octet_length(app_name) <= 255)
);

CREATE TABLE app_session (
  session_id uuid NOT NULL,
  app_id uuid NOT NULL,
  objects text[] NOT NULL,
  CONSTRAINT app_session_pkey PRIMARY KEY (session_id),
  CONSTRAINT app_session_session_id_fkey FOREIGN KEY (session_id) REFERENCES session(id) ON DELETE CASCADE
);

CREATE TABLE former_endpoint (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  tenant text,
  hash bytea NOT NULL,
  CONSTRAINT former_endpoint_pkey PRIMARY KEY (id),
  CONSTRAINT a_former_endpoint_is_noted_once UNIQUE (hash)
);

CREATE TABLE schedule (
  id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  due_at timestamptz,
  counts_from timestamptz,
  next_tick_at timestamptz,
  last_tick_at timestamptz,
  last_job_id bigint,
  revision bigint NOT NULL DEFAULT 1,
  tenant text NOT NULL,
  kind text COLLATE "C" NOT NULL,
  key text NOT NULL,
  cron text,
  time_zone text NOT NULL,
  catch_up text NOT NULL,
  arguments jsonb NOT NULL,
  problem text,
  CONSTRAINT schedule_pkey PRIMARY KEY (id),
  CONSTRAINT a_key_has_one_schedule UNIQUE (tenant, kind, key),
  CONSTRAINT a_schedule_catches_up_in_a_known_way CHECK (catch_up = ANY (ARRAY['skip'::text, 'once'::text, 'all'::text]))
);
CREATE INDEX schedule_due ON schedule (due_at) WHERE due_at IS NOT NULL;
CREATE INDEX schedule_of_tenant ON schedule (tenant, id);
CREATE INDEX schedule_with_problem ON schedule (id) WHERE problem IS NOT NULL;

CREATE TABLE log_entry (
  job_id bigint NOT NULL,
  at timestamptz NOT NULL,
  lease_token bigint,
  number integer NOT NULL,
  attempt integer NOT NULL,
  chunk integer,
  bytes_so_far integer NOT NULL,
  dropped integer NOT NULL,
  level text,
  data jsonb,
  CONSTRAINT an_entry_is_numbered_once PRIMARY KEY (job_id, number),
  CONSTRAINT an_entry_is_a_value_or_a_gap CHECK ((data IS NULL) = (dropped > 0))
);

CREATE TABLE stream (
  subscription_id integer NOT NULL,
  session_id uuid NOT NULL,
  rank smallint,
  cleared_on text,
  CONSTRAINT stream_pkey PRIMARY KEY (subscription_id)
);

CREATE TABLE portal_revocation (
  tenant_hash bytea NOT NULL,
  generation bigint NOT NULL,
  CONSTRAINT portal_revocation_pkey PRIMARY KEY (tenant_hash)
);

CREATE TABLE watch_layout (
  watch_id integer NOT NULL,
  table_oid oid NOT NULL,
  numbers smallint[] NOT NULL,
  names text[] NOT NULL,
  types text[] NOT NULL,
  CONSTRAINT watch_layout_pkey PRIMARY KEY (watch_id),
  CONSTRAINT watch_layout_watch_id_fkey FOREIGN KEY (watch_id) REFERENCES watch(id) ON DELETE CASCADE,
  CONSTRAINT each_column_is_whole CHECK (cardinality(names) = cardinality(numbers) AND cardinality(types) = cardinality(numbers))
);

-- ALTER TABLE job_completed ADD CONSTRAINT a_completed_job_was_started CHECK (started_at IS NOT NULL) NOT VALID;

-- ALTER TABLE job_discarded ADD CONSTRAINT a_discarded_job_has_a_reason CHECK (state <> 'discarded'::job_state OR last_error IS NOT NULL) NOT VALID;

-- ALTER TABLE job_discarded ADD CONSTRAINT only_completed_jobs_have_output CHECK (output IS NULL) NOT VALID;

-- CREATE TRIGGER a_job_is_well_formed AFTER INSERT OR UPDATE OF origin, event_seq, event_occurred_at, arguments, priority, extra_attempts, key, lane_id, place ON job FOR EACH ROW WHEN ( CASE WHEN new.event_seq IS NULL THEN new.event_occurred_at IS NOT NULL OR new.origin <> 'enqueue'::job_origin ELSE new.event_occurred_at IS NULL OR new.arguments IS NOT NULL END OR new.priority < 1 OR new.priority > 4 OR new.extra_attempts < '-1000'::integer OR octet_length(new.key) < 1 OR octet_length(new.key) > 1024 OR new.place IS NOT NULL AND new.lane_id IS NULL) EXECUTE FUNCTION refuse_malformed_job();
