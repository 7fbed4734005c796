-- The minimal privileges of each role within the schema: the single list used by engine startup,
-- the doctor and `postrider roles`. The operator role serves the panel and the HTTP API alongside
-- an engine, or runs commands. Reads only the catalog, and needs no rights on the schema.
--
-- Takes:
--   {role_kind} = null::text  the kind of role for `of_role`, as text
--
-- Gives three CTEs: `listed`; `needed(role, object, oid, kind, privileges)`, which has the listed
-- objects that exist; and `of_role(object, oid, kind, privileges)`.
listed(role, kind, name, privileges) as (values
  -- A producer records events, and enqueues, schedules and follows jobs.
  ('producer', 'function', 'enqueue', 'execute'),
  ('producer', 'function', 'enqueue_many', 'execute'),
  ('producer', 'function', 'lock_key', 'execute'),
  ('producer', 'function', 'record', 'execute'),
  ('producer', 'function', 'record_many', 'execute'),
  ('producer', 'function', 'cancel_job', 'execute'),
  ('producer', 'function', 'cancel_group', 'execute'),
  ('producer', 'function', 'close_group', 'execute'),
  ('producer', 'function', 'group_status', 'execute'),
  ('producer', 'function', 'job_details', 'execute'),
  ('producer', 'function', 'job_status', 'execute'),
  ('producer', 'function', 'find_job', 'execute'),
  ('producer', 'function', 'follow_jobs', 'execute'),
  ('producer', 'function', 'job_log', 'execute'),
  ('producer', 'function', 'set_schedule', 'execute'),
  ('producer', 'function', 'delete_schedule', 'execute'),
  ('producer', 'function', 'list_schedules', 'execute'),

  -- A consumer uses the inbox.
  ('consumer', 'function', 'first_time', 'execute'),

  -- An engine's tables and sequences.
  ('engine', 'table', 'alert', 'select, insert, update, delete'),
  ('engine', 'table', 'awaited_type', 'select, delete'),
  ('engine', 'table', 'backlog_limit', 'select'),
  ('engine', 'table', 'day_inventory', 'select'),
  ('engine', 'table', 'endpoint', 'select, insert, update, delete'),
  ('engine', 'table', 'endpoint_fanout', 'select, insert, update, delete'),
  ('engine', 'table', 'endpoint_glob', 'select, insert, delete'),
  ('engine', 'table', 'endpoint_secret', 'select, insert, update, delete'),
  ('engine', 'table', 'endpoint_type', 'select, insert'),
  ('engine', 'table', 'erasure', 'select'),
  ('engine', 'table', 'event', 'select'),
  ('engine', 'table', 'event_default', 'select, delete'),
  ('engine', 'table', 'event_type', 'select, insert, update'),
  ('engine', 'table', 'fanout', 'select, insert'),
  ('engine', 'table', 'fanout_default', 'select, delete'),
  ('engine', 'table', 'fanout_failure', 'select, insert, update, delete'),
  ('engine', 'table', 'fleet_join', 'select'),
  ('engine', 'table', 'fleet_lease', 'select, insert, update, delete'),
  ('engine', 'table', 'fleet_process', 'select, insert, update, delete'),
  ('engine', 'table', 'function_set', 'select'),
  ('engine', 'table', 'group_call', 'select'),
  ('engine', 'table', 'group_member', 'select, delete'),
  ('engine', 'table', 'job', 'select, insert, update, delete'),
  ('engine', 'table', 'job_attempt', 'select, insert'),
  ('engine', 'table', 'job_attempt_default', 'select'),
  ('engine', 'table', 'job_completed_default', 'select'),
  ('engine', 'table', 'job_discarded', 'select'),
  ('engine', 'table', 'job_discarded_default', 'select'),
  ('engine', 'table', 'job_group', 'select, delete'),
  ('engine', 'table', 'job_history', 'select, insert, delete'),
  ('engine', 'table', 'job_step', 'select, update, delete'),
  ('engine', 'table', 'lane', 'select, insert, update, delete'),
  ('engine', 'table', 'lane_call', 'select, insert, update, delete'),
  ('engine', 'table', 'lease', 'select, insert, delete'),
  ('engine', 'table', 'listed_event', 'select, update, delete'),
  ('engine', 'table', 'log_entry', 'select'),
  ('engine', 'table', 'migration', 'select'),
  ('engine', 'table', 'owed', 'select, update, delete'),
  ('engine', 'table', 'periodic', 'select, insert, update, delete'),
  ('engine', 'table', 'periodic_tick', 'select, insert, delete'),
  ('engine', 'table', 'queue', 'select, insert, update'),
  ('engine', 'table', 'queue_share', 'select, insert, update, delete'),
  ('engine', 'table', 'record_key', 'select, update, delete'),
  ('engine', 'table', 'registration', 'select, insert, update, delete'),
  ('engine', 'table', 'replay', 'select, insert, update, delete'),
  ('engine', 'table', 'replay_job', 'select, insert, update, delete'),
  ('engine', 'table', 'request_key', 'select, insert, update, delete'),
  ('engine', 'table', 'retention_rule', 'select'),
  ('engine', 'table', 'route', 'select, insert, delete'),
  ('engine', 'table', 'routing', 'select, update'),
  ('engine', 'table', 'routing_history', 'select, delete'),
  ('engine', 'table', 'sample', 'select, insert, delete'),
  ('engine', 'table', 'schedule', 'select, update'),
  ('engine', 'table', 'session', 'select, insert, update, delete'),
  ('engine', 'table', 'setting', 'select, update'),
  ('engine', 'table', 'source', 'select, update'),
  ('engine', 'table', 'source_outcome', 'select, insert, update'),
  ('engine', 'table', 'stream', 'select, insert, update, delete'),
  ('engine', 'table', 'subscription', 'select, insert, update'),
  ('engine', 'table', 'subscription_sample', 'select, insert, update, delete'),
  ('engine', 'table', 'tenant_move', 'select'),
  ('engine', 'table', 'unique_key', 'select, update, delete'),
  ('engine', 'table', 'wait_call', 'select'),
  ('engine', 'table', 'wait_feed', 'select'),
  ('engine', 'table', 'watch', 'select'),
  ('engine', 'table', 'watch_snapshot', 'select'),
  ('engine', 'sequence', 'batched_count', 'select'),
  ('engine', 'sequence', 'event_seq', 'select'),
  ('engine', 'sequence', 'failure_count', 'select'),
  ('engine', 'sequence', 'job_id_seq', 'usage, select'),

  -- An engine's functions: shared basics.
  ('engine', 'function', 'current_name', 'execute'),
  ('engine', 'function', 'event_at', 'execute'),
  ('engine', 'function', 'events_at', 'execute'),
  ('engine', 'function', 'events_of_day', 'execute'),
  ('engine', 'function', 'partitions_of', 'execute'),
  ('engine', 'function', 'planning_day', 'execute'),
  ('engine', 'function', 'read_events', 'execute'),
  ('engine', 'function', 'recent_event', 'execute'),
  ('engine', 'function', 'refuse', 'execute'),
  ('engine', 'function', 'scattered_events', 'execute'),

  -- An engine's functions: recording.
  ('engine', 'function', 'is_engine_running', 'execute'),
  ('engine', 'function', 'is_unmeasured', 'execute'),
  ('engine', 'function', 'measure_backlogs', 'execute'),
  ('engine', 'function', 'notice', 'execute'),

  -- An engine's functions: fan-out.
  ('engine', 'function', 'data_for_filters', 'execute'),
  ('engine', 'function', 'event_keys', 'execute'),
  ('engine', 'function', 'filter_verdict', 'execute'),
  ('engine', 'function', 'insert_batches', 'execute'),
  ('engine', 'function', 'keep_order', 'execute'),
  ('engine', 'function', 'relay_checkpoint', 'execute'),
  ('engine', 'function', 'relay_watermark', 'execute'),
  ('engine', 'function', 'select_events', 'execute'),
  ('engine', 'function', 'share_routing', 'execute'),

  -- An engine's functions: jobs and batches.
  ('engine', 'function', 'await_predecessors', 'execute'),
  ('engine', 'function', 'cancel_or_stop', 'execute'),
  ('engine', 'function', 'divide_batch', 'execute'),
  ('engine', 'function', 'expire_jobs', 'execute'),
  ('engine', 'function', 'job_idempotency_key', 'execute'),
  ('engine', 'function', 'keep_batches_whole', 'execute'),
  ('engine', 'function', 'members', 'execute'),
  ('engine', 'function', 'next_batches', 'execute'),
  ('engine', 'function', 'next_expiry', 'execute'),
  ('engine', 'function', 'part_labels', 'execute'),
  ('engine', 'function', 'predecessors_of', 'execute'),
  ('engine', 'function', 'replace_deliveries', 'execute'),
  ('engine', 'function', 'row_of', 'execute'),
  ('engine', 'function', 'skip_parked_job', 'execute'),
  ('engine', 'function', 'split_batch', 'execute'),
  ('engine', 'function', 'split_off', 'execute'),
  ('engine', 'function', 'split_off_completed', 'execute'),
  ('engine', 'function', 'unfinished_row_of', 'execute'),

  -- An engine's functions: order.
  ('engine', 'function', 'bid_for_stream', 'execute'),
  ('engine', 'function', 'choose_by_key', 'execute'),
  ('engine', 'function', 'claim_by_key', 'execute'),
  ('engine', 'function', 'first_job_of_key', 'execute'),
  ('engine', 'function', 'first_jobs', 'execute'),
  ('engine', 'function', 'first_pending_place', 'execute'),
  ('engine', 'function', 'has_running_jobs', 'execute'),
  ('engine', 'function', 'hold_key', 'execute'),
  ('engine', 'function', 'is_left_to_owner', 'execute'),
  ('engine', 'function', 'judge_keys', 'execute'),
  ('engine', 'function', 'key_lane_of_job', 'execute'),
  ('engine', 'function', 'key_lanes_of_events', 'execute'),
  ('engine', 'function', 'keys_apart', 'execute'),
  ('engine', 'function', 'lane_floor', 'execute'),
  ('engine', 'function', 'lane_of', 'execute'),
  ('engine', 'function', 'lease_to_owner', 'execute'),
  ('engine', 'function', 'lock_claims', 'execute'),
  ('engine', 'function', 'lock_head', 'execute'),
  ('engine', 'function', 'may_lease_stream', 'execute'),
  ('engine', 'function', 'raise_lane_floor', 'execute'),
  ('engine', 'function', 'running_keys_of', 'execute'),
  ('engine', 'function', 'set_apart', 'execute'),
  ('engine', 'function', 'shared_lane', 'execute'),
  ('engine', 'function', 'shares_lanes', 'execute'),
  ('engine', 'function', 'stream_events', 'execute'),

  -- An engine's functions: delivery.
  ('engine', 'function', 'claimed_jobs', 'execute'),
  ('engine', 'function', 'complete', 'execute'),
  ('engine', 'function', 'complete_many', 'execute'),
  ('engine', 'function', 'count_batch', 'execute'),
  ('engine', 'function', 'jobs_of_rows', 'execute'),
  ('engine', 'function', 'rows_to_claim', 'execute'),

  -- An engine's functions: steps, waits and groups.
  ('engine', 'function', 'append_log', 'execute'),
  ('engine', 'function', 'can_resume_children', 'execute'),
  ('engine', 'function', 'children_of', 'execute'),
  ('engine', 'function', 'children_results', 'execute'),
  ('engine', 'function', 'continue_children', 'execute'),
  ('engine', 'function', 'delay_step', 'execute'),
  ('engine', 'function', 'end_race', 'execute'),
  ('engine', 'function', 'end_run', 'execute'),
  ('engine', 'function', 'fail_step', 'execute'),
  ('engine', 'function', 'finish_groups', 'execute'),
  ('engine', 'function', 'handle_failures', 'execute'),
  ('engine', 'function', 'has_due_step', 'execute'),
  ('engine', 'function', 'hold_for_difference', 'execute'),
  ('engine', 'function', 'jobs_missing_tenant', 'execute'),
  ('engine', 'function', 'keep_record', 'execute'),
  ('engine', 'function', 'leave_wait', 'execute'),
  ('engine', 'function', 'load_steps', 'execute'),
  ('engine', 'function', 'meant_tenant', 'execute'),
  ('engine', 'function', 'next_group_calls', 'execute'),
  ('engine', 'function', 'next_wait_calls', 'execute'),
  ('engine', 'function', 'next_wait_feeds', 'execute'),
  ('engine', 'function', 'note_dropped_output', 'execute'),
  ('engine', 'function', 'note_unseen_step', 'execute'),
  ('engine', 'function', 'notice_cancellation', 'execute'),
  ('engine', 'function', 'open_wait', 'execute'),
  ('engine', 'function', 'release_held_jobs', 'execute'),
  ('engine', 'function', 'report_progress', 'execute'),
  ('engine', 'function', 'review_wait', 'execute'),
  ('engine', 'function', 'save_step', 'execute'),
  ('engine', 'function', 'save_step_text', 'execute'),
  ('engine', 'function', 'start_children', 'execute'),
  ('engine', 'function', 'subject_hash', 'execute'),
  ('engine', 'function', 'uncommitted_steps', 'execute'),
  ('engine', 'function', 'unhandled_ranges', 'execute'),
  ('engine', 'function', 'unhandled_set', 'execute'),
  ('engine', 'function', 'unwatched_conditions', 'execute'),
  ('engine', 'function', 'unwoken_jobs', 'execute'),
  ('engine', 'function', 'versions_of_job', 'execute'),
  ('engine', 'function', 'wait_ended_at', 'execute'),
  ('engine', 'function', 'wake_waits', 'execute'),

  -- An engine's functions: replays.
  ('engine', 'function', 'advance_replay', 'execute'),
  ('engine', 'function', 'is_stuck', 'execute'),
  ('engine', 'function', 'past_events', 'execute'),
  ('engine', 'function', 'replay_backlog', 'execute'),
  ('engine', 'function', 'replay_batch_end', 'execute'),
  ('engine', 'function', 'replay_count', 'execute'),
  ('engine', 'function', 'replay_days', 'execute'),
  ('engine', 'function', 'replay_events', 'execute'),
  ('engine', 'function', 'replay_needs', 'execute'),
  ('engine', 'function', 'replay_recount', 'execute'),
  ('engine', 'function', 'replay_send', 'execute'),
  ('engine', 'function', 'replay_step', 'execute'),

  -- An engine's functions: retention.
  ('engine', 'function', 'drop_history_day', 'execute'),
  ('engine', 'function', 'expire_event_day', 'execute'),
  ('engine', 'function', 'forget_inbox', 'execute'),
  ('engine', 'function', 'make_partitions', 'execute'),
  ('engine', 'function', 'retention_of', 'execute'),
  ('engine', 'function', 'retention_range', 'execute'),

  -- An engine's functions: declarations.
  ('engine', 'function', 'declare_app', 'execute'),
  ('engine', 'function', 'dropped_declarations', 'execute'),
  ('engine', 'function', 'objects_to_drop', 'execute'),
  ('engine', 'function', 'pause_dropped', 'execute'),
  ('engine', 'function', 'register_app', 'execute'),
  ('engine', 'function', 'rename_subscription', 'execute'),
  ('engine', 'function', 'take_from_apps', 'execute'),

  -- An engine's functions: the other areas.
  ('engine', 'function', 'adopt_stalled', 'execute'),
  ('engine', 'function', 'fire_schedules', 'execute'),
  ('engine', 'function', 'move_faults', 'execute'),
  ('engine', 'function', 'names_of_kind', 'execute'),
  ('engine', 'function', 'record_incoming', 'execute'),
  ('engine', 'function', 'watch_states', 'execute'),

  -- An engine's functions: what only earlier releases call.
  ('engine', 'function', 'cancel_unfinished', 'execute'),
  ('engine', 'function', 'claim_batches', 'execute'),
  ('engine', 'function', 'key_hash', 'execute'),
  ('engine', 'function', 'key_hashes_of_events', 'execute'),

  -- An operator's further tables and sequences.
  ('operator', 'table', 'access_key', 'select'),
  ('operator', 'table', 'access_token', 'select, insert, update'),
  ('operator', 'table', 'adoption', 'select'),
  ('operator', 'table', 'adoption_row', 'select'),
  ('operator', 'table', 'applied', 'select, insert, update, delete'),
  ('operator', 'table', 'audit', 'select, insert'),
  ('operator', 'table', 'fleet_join', 'insert, delete'),
  ('operator', 'table', 'former_endpoint', 'select'),
  ('operator', 'table', 'job_attempt', 'update'),
  ('operator', 'table', 'portal_revocation', 'select, insert, update'),
  ('operator', 'table', 'retention_rule', 'insert, update, delete'),
  ('operator', 'table', 'source', 'insert, delete'),
  ('operator', 'table', 'web_session', 'select, insert, delete'),
  ('operator', 'sequence', 'endpoint_id_seq', 'usage'),
  ('operator', 'sequence', 'endpoint_secret_id_seq', 'usage'),

  -- An operator's further functions: recording and jobs.
  ('operator', 'function', 'cancel_job', 'execute'),
  ('operator', 'function', 'enqueue', 'execute'),
  ('operator', 'function', 'enqueue_many', 'execute'),
  ('operator', 'function', 'job_details', 'execute'),
  ('operator', 'function', 'job_status', 'execute'),
  ('operator', 'function', 'limit_backlog', 'execute'),
  ('operator', 'function', 'record', 'execute'),
  ('operator', 'function', 'record_copies', 'execute'),
  ('operator', 'function', 'record_many', 'execute'),

  -- An operator's further functions: steps and groups.
  ('operator', 'function', 'cancel_group', 'execute'),
  ('operator', 'function', 'close_group', 'execute'),
  ('operator', 'function', 'find_job', 'execute'),
  ('operator', 'function', 'follow_jobs', 'execute'),
  ('operator', 'function', 'group_status', 'execute'),
  ('operator', 'function', 'job_log', 'execute'),
  ('operator', 'function', 'pass_over_event', 'execute'),

  -- An operator's further functions: watches, timers and adoption.
  ('operator', 'function', 'adopt_fault', 'execute'),
  ('operator', 'function', 'adopt_is_routed', 'execute'),
  ('operator', 'function', 'adopt_table', 'execute'),
  ('operator', 'function', 'declare_watch_preview', 'execute'),
  ('operator', 'function', 'timer_compare', 'execute'),
  ('operator', 'function', 'timer_is_altered', 'execute'),
  ('operator', 'function', 'timer_preview', 'execute'),
  ('operator', 'function', 'watch_preview', 'execute'),

  -- An operator's further functions: schedules and erasure.
  ('operator', 'function', 'delete_schedule', 'execute'),
  ('operator', 'function', 'erase', 'execute'),
  ('operator', 'function', 'erasure_mentions', 'execute'),
  ('operator', 'function', 'mention_pattern', 'execute')

  union all
  -- The functions of frequent statements, which run with the caller's privileges.
  select 'engine', 'function', p.proname::text collate "default", 'execute'
  from pg_proc p
  where p.proname ~ '^frequent_' and p.pronamespace = to_regnamespace({schema_literal})
),

-- Finds the schema and each listed object in the catalog, and names it in GRANT syntax.
needed as (
  select l.role,
    'schema ' || {schema_literal} as object,
    n.oid, 'schema' as kind, 'usage' as privileges
  from (select distinct role from listed) l
  join pg_namespace n on n.oid = to_regnamespace({schema_literal})
  union all
  select l.role,
    l.kind || ' ' || {schema_literal} || '.' || quote_ident(l.name),
    c.oid, l.kind, l.privileges
  from listed l
  join pg_class c on c.relname = l.name and c.relnamespace = to_regnamespace({schema_literal})
  where l.kind <> 'function'
  union all
  select l.role,
    'function ' || {schema_literal} || '.' || quote_ident(l.name)
      || '(' || pg_get_function_identity_arguments(p.oid) || ')',
    p.oid, l.kind, l.privileges
  from listed l
  join pg_proc p on p.proname = l.name and p.pronamespace = to_regnamespace({schema_literal})
  where l.kind = 'function'
),

-- The privileges of one kind of role. An operator also needs those of an engine.
of_role as (
  select distinct n.object, n.oid, n.kind, n.privileges
  from needed n
  where n.role = {role_kind} or ({role_kind} = 'operator' and n.role = 'engine')
)
