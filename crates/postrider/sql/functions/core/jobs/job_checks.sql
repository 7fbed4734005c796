-- The checks of a new job's kind, arguments and options. Their `batch_position` is null for a
-- single job, and otherwise its position in a batch as a negative number; see `refuse`.

-- Returns whether a subscription or job kind is reserved, so that only Postrider creates its jobs.
create or replace function {schema}.is_own(name text) returns boolean
  language sql immutable as $$
  select name in ('webhook.alert', 'webhook.delivery', 'webhook.fanout')
$$;

-- Suggests declared job kinds similar to an undeclared one. There may be thousands, so only
-- alphabetical neighbours and some names with the same ending are compared.
create or replace function {schema}.nearest_kinds(wanted text) returns text
  language sql stable as $$
  with kind as (
    select s.name from {schema}.subscription s
    where s.source = 'enqueue' and s.deleted_at is null and not {schema}.is_own(s.name)
  )
  select {schema}.most_alike(wanted, array(
    (select k.name from kind k where k.name >= wanted order by k.name limit 200)
    union (select k.name from kind k where k.name < wanted order by k.name desc limit 200)
    union (select k.name from kind k where right(k.name, 6) = right(wanted, 6) limit 100)))
$$;

-- Rejects a job kind that is undeclared or reserved.
create or replace function {schema}.refuse_kind(kind text, batch_position integer) returns void
  language plpgsql as $$
declare
  nearest text;
begin
  perform {schema}.check_text('kind', kind, 128, batch_position);
  if {schema}.is_own(kind) then
    perform {schema}.refuse('PR002', 'kind',
      format('kind: %s is reserved for Postrider''s own use', kind),
      'Postrider creates these jobs itself; declare a job kind with another name.', batch_position);
  end if;

  if exists (select from {schema}.subscription s where s.name = kind and s.deleted_at is null) then
    perform {schema}.refuse('PR007', 'kind', format('kind: %s is a subscription to events', kind),
      'The relay creates the jobs of a subscription; declare a job kind with another name.',
      batch_position);
  end if;

  nearest := {schema}.nearest_kinds(kind);
  perform {schema}.refuse('PR007', 'kind', format('kind: %s is not declared', kind),
    case
      when nearest is not null then 'Similar declared kinds: ' || nearest || '.'
      else 'Declare the job kind in the program that handles it, '
        'or with `postrider jobs declare`.'
    end,
    batch_position);
end
$$;

-- Rejects an interval that is negative or longer than a year.
create or replace function {schema}.check_span(
  field text, span interval, batch_position integer) returns void
  language plpgsql as $$
begin
  if span < interval '0' or span > interval '366 days' then
    perform {schema}.refuse('PR002', field,
      format('%s: %s is out of range (0 to 1 year)', field, span), null, batch_position);
  end if;
end
$$;

-- Validates the arguments and the options of a job that is enqueued `at` that time, and returns
-- when it is due.
create or replace function {schema}.checked_due_at(
  arguments jsonb, run_at timestamptz, delay interval, priority text, max_attempts integer,
  tenant text, key text, unique_by text[], unique_states text[], unique_for interval,
  debounce interval, debounce_max interval, batch_position integer, at timestamptz)
  returns timestamptz language plpgsql as $$
declare
  due timestamptz;
begin
  if arguments is null then
    perform {schema}.refuse('PR002', 'arguments', 'arguments: are missing',
      'Pass {} for a job without arguments.', batch_position);
  elsif not {schema}.is_short(arguments) then
    perform {schema}.check_json('arguments', arguments, batch_position);
  end if;

  -- If this quick test fails or is null, `check_text` raises the error for the field at fault.
  if ((tenant = '' or {schema}.is_name(tenant, 255))
    and (key is null or {schema}.is_name(key, 1024))) is not true
  then
    perform {schema}.check_text('tenant', tenant, 255, batch_position);
    perform {schema}.check_text('key', key, 1024, batch_position);
  end if;

  if num_nonnulls(run_at, delay, debounce) > 1 then
    perform {schema}.refuse('PR002', 'run_at',
      'run_at: only one of run_at, delay and debounce is allowed', null, batch_position);
  end if;

  if least(delay, unique_for, debounce, debounce_max) < interval '0'
     or greatest(delay, unique_for, debounce, debounce_max) > interval '366 days' then
    perform {schema}.check_span('delay', delay, batch_position);
    perform {schema}.check_span('unique_for', unique_for, batch_position);
    perform {schema}.check_span('debounce', debounce, batch_position);
    perform {schema}.check_span('debounce_max', debounce_max, batch_position);
  end if;

  due := coalesce(run_at, at + coalesce(delay, debounce, interval '0'));
  if not due between at - interval '100 years' and at + interval '100 years' then
    perform {schema}.refuse('PR002', 'run_at', 'run_at: is more than a hundred years away', null,
      batch_position);
  end if;

  if priority not in ('high', 'normal', 'low', 'bulk') then
    perform {schema}.refuse('PR002', 'priority',
      format('priority: %s is not one of high, normal, low, bulk', to_json(priority)), null,
      batch_position);
  end if;

  if max_attempts not between 1 and 1000 then
    perform {schema}.refuse('PR002', 'max_attempts',
      'max_attempts: must be between 1 and 1000', null, batch_position);
  end if;

  if unique_by is null and num_nonnulls(unique_for, debounce, debounce_max) > 0
     or debounce is null and debounce_max is not null then
    perform {schema}.refuse('PR002', 'unique_by',
      'unique_by: is required with unique_for or debounce; debounce_max requires debounce', null,
      batch_position);
  end if;

  if unique_by is not null and (
    unique_states is null
    or array_position(unique_states, null) is not null
    or not unique_states <@ '{pending,running,completed,discarded,cancelled}'::text[]
    or cardinality(unique_states) = 0)
  then
    perform {schema}.refuse('PR002', 'unique_states',
      'unique_states: must be one or more of pending, running, completed, discarded, cancelled',
      null, batch_position);
  end if;

  return due;
end
$$;
