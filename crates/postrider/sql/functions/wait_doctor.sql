-- Looks for lost wake-ups, for the doctor.

-- Returns whether an open wait could end now, before its deadline.
create or replace function {schema}.is_wait_over(w {schema}.job_step) returns boolean
  language plpgsql stable as $$
begin
  if ({schema}.judge_wait(w, now(), 20)).verdict <> 'over' then
    return false;
  end if;

  -- A condition is also judged to be over when older events are listed or forgotten.
  return w.kind is distinct from 'condition' or exists (
    select from {schema}.listed_event x
    where x.subject_hash = any({schema}.wait_streams(w)) and x.occurred_at > w.since);
end
$$;

-- Returns the suspended jobs whose wait is over, but that no call will wake. Reads up to 1,000
-- waits, and none while engines are far behind.
create or replace function {schema}.unwoken_jobs() returns setof bigint
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set timezone = 'UTC' set enable_seqscan = off
  set jit = off as $$
declare
  called bigint[] := array(select c.subject_hash from {schema}.next_wait_calls(1000, 'infinity') c);
  w {schema}.job_step;
begin
  if cardinality(called) = 1000 then
    return;
  end if;

  for w in
    select * from {schema}.job_step s where s.subject_hash is not null and s.finished_at is null
    order by s.subject_hash limit 1000
  loop
    continue when w.due_at <= now() or w.subject_hash = any(called) or not exists (
      select from {schema}.job j
      where j.id = w.job_id and j.state = 'pending' and j.due_at > now()
        and exists (
          select from {schema}.job_step x
          where x.job_id = j.id and x.finished_at is null
            and x.due_at between now() and j.due_at + interval '1 second'));

    if {schema}.is_wait_over(w) then
      return next w.job_id;
    end if;
  end loop;
end
$$;
