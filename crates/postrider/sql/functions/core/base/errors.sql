-- The errors that Postrider raises, and the hints that they carry.

-- Raises a Postrider error. The code is repeated as the constraint name, because Diesel exposes
-- that but not the SQLSTATE. The manual's list of codes is generated from this one.
-- - PR001: The event type is not declared. The hint suggests similar names.
-- - PR002: An argument is invalid, or a payload violates its type's enforced schema.
-- - PR003: A payload or result is too large. As PostgreSQL prints it, it exceeds `data_bytes_max`,
--   or exponents expand it to over thirty times its stored size. Also, a job has too many steps.
-- - PR004: The event id was already recorded with different content.
-- - PR005: The job's lease was lost, and another worker may have the job. Roll back.
-- - PR006: An invariant is broken, for example because an event was deleted by hand.
-- - PR007: The job kind is not declared, or the name belongs to a subscription to events.
-- - PR008: The relay met types that it must declare first. It does so and tries again.
-- - PR009: The event is older than the inbox retention, so it may have been applied already.
-- - PR010: The backlog of the tenant or type is at its limit. Try again later.
create or replace function {schema}.refuse(
  code text, field text, problem text, hint text default null, batch_position integer default null)
  returns void language plpgsql as $$
declare
  -- The error aborts the transaction, and its `datatype` says whether any writes are lost. If an
  -- application catches the error and commits, client libraries raise an error of their own, unless
  -- they have seen 'no_writes' here.
  --
  -- A transaction without an id has written nothing. `record` and `record_many` take an id before
  -- some of their checks, and turn `postrider.is_first_write` on if there was none before.
  writes text := case
    when pg_current_xact_id_if_assigned() is null
      or current_setting('postrider.is_first_write', true) = 'on'
      then 'no_writes'
    else ''
  end;
begin
  -- `batch_position` counts the events of a batch from 1 upwards, and its jobs from -1 downwards.
  -- Null and 0, which a watched table passes, add nothing to the message.
  problem := coalesce(
    case
      when batch_position < 0 then 'job ' || -batch_position
      when batch_position > 0 then 'event ' || batch_position
    end || ' of the batch: ',
    '') || problem;

  -- An option of `raise` must not be null, so an error without a hint needs its own statement.
  if hint is null then
    raise exception using errcode = code, message = problem, column = field, constraint = code,
      datatype = writes;
  end if;
  raise exception using errcode = code, message = problem, column = field, constraint = code,
    datatype = writes, hint = hint;
end
$$;

-- Returns up to three of `names` that are most similar to `wanted`, separated by commas, or null.
-- Similarity is the share of letter pairs that two names have in common, so it tolerates transposed
-- letters.
create or replace function {schema}.most_alike(wanted text, names text[]) returns text
  language sql stable as $$
  select string_agg(near.name, ', ' order by near.similarity desc, near.name)
  from (
    select n.name, count(*)::float / greatest(length(n.name), length(wanted)) as similarity
    from unnest(names) n(name)
    join lateral (
      select distinct lower(substr(n.name, i, 2)) as pair
      from generate_series(1, greatest(length(n.name) - 1, 1)) i
    ) of_name on true
    where of_name.pair in (
      select lower(substr(wanted, i, 2))
      from generate_series(1, greatest(length(wanted) - 1, 1)) i)
    group by n.name
    having count(*)::float / greatest(length(n.name), length(wanted)) > 0.3
    order by similarity desc, n.name
    limit 3
  ) near
$$;
