-- `complete`: settles a job inside the transaction of the handler that did its work.

create or replace function {schema}.complete(job_id bigint, token bigint, output jsonb default null)
  returns void language plpgsql security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
  if $3 is not null and not {schema}.is_short($3) and ({schema}.json_size($3)).is_expanded then
    perform {schema}.refuse('PR003', 'output',
      'output: the exponents of its numbers make it too long',
      'Numbers are written out in full, so 1e5000 has 5001 digits. Send such numbers as strings.');
  end if;
  with gone as (
    delete from {schema}.job j where j.id = $1 and j.lease_token = $2 returning j.*)
  insert into {schema}.job_history
    (id, event_seq, event_occurred_at, finished_at, started_at, created_at, session_id,
     subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error, output,
     arguments, key, tick_at)
  select gone.id, gone.event_seq, gone.event_occurred_at, clock_timestamp(), gone.started_at,
         gone.created_at, (select l.session_id from {schema}.lease l where l.token = $2),
         gone.subscription_id, gone.attempt, gone.extra_attempts, 'completed', gone.origin,
         gone.priority, gone.tenant, gone.last_error, $3, gone.arguments, gone.key, gone.tick_at
  from gone;
  if not found then
    perform {schema}.refuse('PR005', 'token',
      format('job %s is no longer held under token %s', $1, $2),
      'Its lease was lost; another worker has the job or has settled it. Roll back.');
  end if;
end
$$;
