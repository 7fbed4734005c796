-- The same rules for `job` and `job_history`, in forms that cost less. PostgreSQL parses all CHECKs
-- of a table for every statement that writes a row, which was a quarter of the cost of one job.
--
-- The new CHECKs are NOT VALID, which spares a scan: the dropped ones held for every row.

lock table {schema}.job, {schema}.job_history in access exclusive mode;

-- One CHECK has the rules for the columns that a claim changes.
alter table {schema}.job
  drop constraint an_unfinished_job_is_pending_or_running,
  drop constraint a_lease_iff_running,
  drop constraint a_start_iff_running,
  drop constraint only_a_running_job_is_asked_to_stop,
  drop constraint attempts_are_counted,
  drop constraint a_running_job_has_an_attempt,
  drop constraint priority_is_known,
  drop constraint an_event_is_named_whole,
  drop constraint a_delivery_has_an_event,
  drop constraint arguments_are_an_enqueued_jobs,
  drop constraint a_place_is_in_a_lane,
  drop constraint key_fits,
  add constraint a_job_fits_its_state check (
    case
      when lease_token is null then
        state = 'pending' and attempt >= 0 and started_at is null and cancel_requested_at is null
      else state = 'running' and attempt >= 1 and started_at is not null
    end) not valid;

-- Raises the error of a CHECK that has the trigger's name.
create function {schema}.refuse_malformed_job() returns trigger language plpgsql as $$
begin
  raise check_violation using
    message = format('job %s violates the rule "%s"', new.id, tg_name),
    hint = 'The condition of the trigger with that name lists what is refused.',
    schema = tg_table_schema, table = tg_table_name, constraint = tg_name;
end
$$;
revoke all on function {schema}.refuse_malformed_job() from public;

-- A trigger has the other rules, because an update parses its condition only if it sets one of
-- these columns. The function runs only for a row that breaks a rule.
create trigger a_job_is_well_formed
  after insert or update of
    origin, event_seq, event_occurred_at, arguments, priority, extra_attempts, key, lane_id, place
  on {schema}.job for each row
  when (
    case
      when new.event_seq is null then new.event_occurred_at is not null or new.origin <> 'enqueue'
      else new.event_occurred_at is null or new.arguments is not null
    end
    or new.priority not between 1 and 4
    or new.extra_attempts < -1000
    or octet_length(new.key) not between 1 and 1024
    or new.place is not null and new.lane_id is null)
  execute function {schema}.refuse_malformed_job();

-- Like a CHECK, it also holds where `session_replication_role` is `replica`.
alter table {schema}.job enable always trigger a_job_is_well_formed;

-- Each branch of the history gets the rules of its own states. No branch takes a state that is not
-- final, so that rule needs no CHECK.
alter table {schema}.job_history
  drop constraint history_holds_final_states,
  drop constraint a_completed_job_was_started,
  drop constraint a_discarded_job_has_a_reason,
  drop constraint only_completed_jobs_have_output;

alter table {schema}.job_completed
  add constraint a_completed_job_was_started check (started_at is not null) not valid;

alter table {schema}.job_discarded
  add constraint a_discarded_job_has_a_reason check (
    state <> 'discarded' or last_error is not null) not valid,
  add constraint only_completed_jobs_have_output check (output is null) not valid;
