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

-- Returns the jobs of the first 10,000 waits that wait in vain, because an event with the awaited
-- type and subject has no tenant.
create or replace function {schema}.jobs_missing_tenant() returns setof bigint
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  w {schema}.job_step;
  streams bigint[];
begin
  for w in
    select * from {schema}.job_step s where s.subject_hash is not null and s.finished_at is null
    order by s.subject_hash limit 10000
  loop
    continue when w.kind = 'children' or {schema}.hears_tenant(w, '');

    w.tenant := '';
    streams := {schema}.wait_streams(w);
    if exists (
        select from {schema}.listed_event x
        where x.subject_hash = any(streams) and x.seq > 0
          and x.occurred_at >= coalesce(w.since, '-infinity'))
      and exists (select from {schema}.job j where j.id = w.job_id) then
      return next w.job_id;
    end if;
  end loop;
end
$$;

-- Returns the open conditions of some jobs, or else of the first 10,000 waits, that no known source
-- will wake: no watch records their subject, and nothing else has recorded their types among the
-- newest 10,000 events. `template` is the subject of a watch that has the right type.
create or replace function {schema}.unwatched_conditions(job_ids bigint[])
  returns table (job_id bigint, step text, types text, template text)
  language plpgsql stable security definer
  set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
declare
  w {schema}.job_step;
  recorded text[];
begin
  for w in
    select * from {schema}.job_step s
    where s.job_id = any(job_ids) and s.kind = 'condition' and s.finished_at is null
    union all
    select * from (
      select * from {schema}.job_step s
      where job_ids is null and s.subject_hash is not null and s.finished_at is null
      order by s.subject_hash limit 10000) s
    where s.kind = 'condition'
  loop
    continue when exists (
      select from {schema}.watch x
      where x.timer is null and {schema}.hears_type(w, x.type) and w.subject like regexp_replace(
        regexp_replace(x.subject, '[\\%_]', '\\\&', 'g'), '\{[^{}]+\}', '%', 'g'));

    recorded := coalesce(recorded, array(
      (select e.type from (select e.type from {schema}.event e order by e.seq desc limit 10000) e
       union
       select unnest(array[s.discard_event, s.cancel_event]) from {schema}.subscription s
       where s.deleted_at is null)
      except
      select x.type from {schema}.watch x));

    continue when exists (select from unnest(recorded) r where {schema}.hears_type(w, r))
      or exists (select from {schema}.named_types(w) t where starts_with(t.type, 'incoming.'))
      or exists (
        select from {schema}.listed_event x
        where x.subject_hash = any({schema}.wait_streams(w)) and x.seq > 0)
      -- The steps of a finished job stay for a while.
      or not exists (select from {schema}.job j where j.id = w.job_id);

    return query select w.job_id, w.name::text collate "default",
      (select string_agg(t.type, ', ' order by t.type) from {schema}.named_types(w) t),
      (select min(x.subject) from {schema}.watch x
       where x.timer is null and {schema}.hears_type(w, x.type));
  end loop;
end
$$;
