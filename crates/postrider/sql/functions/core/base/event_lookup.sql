-- Reads events by (seq, occurred_at) at a cost that does not grow with the number of partitions.
--
-- A cached plan that joins `event` contains every partition, and each execution locks and opens
-- them all, however few it reads. Only bounds that are constant at planning time keep a partition
-- out of the plan. These functions therefore plan for the last week, and look further only for
-- events that they do not find there.
--
-- PostgreSQL inlines the SQL functions, provided that they have no SET clause and are not STRICT.
--
-- The parameters of `recent_event`, `event_at` and `events_at` must stay unnamed. Version 0.3.0
-- installs them without names over a schema-only dump, and `create or replace` fails if it would
-- remove a parameter's name.

-- The start of the UTC day that is `days` after the day on which the statement was planned. It is
-- declared IMMUTABLE so that the planner evaluates it. Each new partition invalidates the plans,
-- and an outdated value costs only time.
create or replace function {schema}.planning_day(days integer) returns timestamptz
  language plpgsql immutable set search_path = pg_catalog, pg_temp as $$
begin
  return date_trunc('day', now(), 'UTC') + days * interval '24 hours';
end
$$;

-- Returns the event with the seq $1 and the time $2, if it is at most a week old. An empty result
-- does not prove that the event is gone.
create or replace function {schema}.recent_event(bigint, timestamptz)
  returns setof {schema}.event language sql stable as $$
  select * from {schema}.event e
  where e.seq = $1 and e.occurred_at = $2
    and e.occurred_at >= {schema}.planning_day(-7) and e.occurred_at < {schema}.planning_day(3)
$$;

-- Returns the events with the given seqs that occurred between two times of one day. It is planned
-- for each call, and keeps no lock. So the calling statement must itself name the table `event`:
-- its lock on that table keeps retention from replacing a partition while the statement runs.
create or replace function {schema}.events_of_day(
  seqs bigint[], first timestamptz, last timestamptz)
  returns setof {schema}.event language plpgsql stable rows 1 cost 1
  set plan_cache_mode = force_custom_plan as $$
begin
  -- Enqueued jobs have no event.
  if first is null then
    return;
  end if;

  return query select * from {schema}.event e
    where e.seq = any(seqs) and e.occurred_at between first and last;

  -- This error is raised only to roll back the block's subtransaction. That releases the
  -- partition's locks, but keeps the returned rows.
  raise no_data_found;
exception when no_data_found then
  return;
end
$$;

-- Returns the event with the seq $1 and the time $2, whatever its age. `limit 1` skips the second
-- lookup if the first has found the event. That second lookup is planned anew for each event, so to
-- read many events older than a week, call `events_of_day` directly.
create or replace function {schema}.event_at(bigint, timestamptz)
  returns setof {schema}.event language sql stable as $$
  select * from {schema}.recent_event($1, $2)
  union all
  select * from {schema}.events_of_day(array[$1], $2, $2)
  limit 1
$$;

-- Returns the events with the seqs $1 that occurred between the times $2 and $3 of one day,
-- whatever their age. `(select $1)` hides the array's length from the planner, so that one plan
-- serves all calls.
create or replace function {schema}.events_at(bigint[], timestamptz, timestamptz)
  returns setof {schema}.event language sql stable as $$
  select * from {schema}.event e
  where e.seq = any((select $1)::bigint[]) and e.occurred_at between $2 and $3
    and e.occurred_at >= {schema}.planning_day(-7) and e.occurred_at < {schema}.planning_day(3)
  union all
  select * from {schema}.events_of_day($1, $2, $3)
  where $2 < {schema}.planning_day(-7) or $2 >= {schema}.planning_day(3)
$$;

-- Returns the events with these seqs and times, with one lookup for each UTC day. The arrays have
-- an entry for each event.
create or replace function {schema}.scattered_events(seqs bigint[], times timestamptz[])
  returns setof {schema}.event language plpgsql stable rows 1 cost 1
  set plan_cache_mode = force_generic_plan as $$
begin
  return query
    select e.*
    from (
      select array_agg(w.seq) as seqs, min(w.at) as first_at, max(w.at) as last_at
      from unnest(seqs, times) w(seq, at)
      group by date_bin('24 hours', w.at, 'epoch')) d
    cross join lateral (select * from {schema}.events_at(d.seqs, d.first_at, d.last_at) offset 0) e;
end
$$;

-- Returns the events with the given seqs and times. `seqs` must ascend, and all `times` must lie
-- between `first_at` and `last_at`.
create or replace function {schema}.read_events(
  seqs bigint[], times timestamptz[], first_at timestamptz, last_at timestamptz)
  returns setof {schema}.event language plpgsql set plan_cache_mode = force_generic_plan as $$
begin
  return query {events_in(seqs => seqs, times => times, first_at => first_at, last_at => last_at)};
end
$$;

-- Returns an event as `postrider tail` prints it.
create or replace function {schema}.event_json(e {schema}.event) returns jsonb
  language sql stable as $$
  select jsonb_build_object(
      'id', e.id, 'seq', e.seq, 'type', e.type, 'subject', e.subject, 'key', e.key,
      'tenant', e.tenant, 'occurred_at', e.occurred_at, 'headers', coalesce(e.headers::jsonb, '{}'))
    || case
      when e.body is null then jsonb_build_object('data', e.data)
      else jsonb_build_object('body', encode(e.body, 'hex'), 'content_type', e.content_type)
    end
$$;
