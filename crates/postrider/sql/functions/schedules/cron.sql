-- Checks the cron expression and the time zone of a schedule, so that a wrong one fails in the
-- application's transaction. Only engines compute ticks, and they must accept whatever passes here.

-- Returns the numbers that one field matches, or null if it is invalid. For `1-10/3` those are 1,
-- 4, 7 and 10. `names` stand for the numbers from `lowest` on, as JAN does for 1.
create or replace function {schema}.cron_numbers(
  field text, lowest integer, highest integer, names text[] default '{}')
  returns integer[] language plpgsql immutable as $$
declare
  item text;
  parts text[];
  bounds integer[];
  numbers integer[];
begin
  foreach item in array string_to_array(field, ',') loop
    -- An item is `*`, `FIRST` or `FIRST-LAST`, each with an optional `/STEP`. `parts` gets FIRST,
    -- LAST and STEP. A bare `*` is valid only as the whole field.
    parts := regexp_match(item,
      '^(?:\*|([0-9]{1,2}|[A-Z]{3})(?:-([0-9]{1,2}|[A-Z]{3}))?)(?:/([1-9][0-9]?))?$');
    if parts is null or item = '*' and field <> '*' then
      return null;
    end if;

    -- Without FIRST, the range has all numbers. Without LAST, it has only FIRST, or with a step it
    -- goes on to the highest number.
    bounds := array(
      select case
        when b.word ~ '^[0-9]' then b.word::integer
        -- Sunday ends a range of weekdays as 7.
        when b.word = 'SUN' and b.place = 2 and names[1] = 'SUN' then 7
        else array_position(names, b.word) - 1 + lowest
      end
      from unnest(array[
        coalesce(parts[1], lowest::text),
        coalesce(parts[2], case when parts[3] is null then parts[1] end, highest::text)])
        with ordinality b(word, place)
      order by b.place);
    -- An unknown name leaves a null in `bounds`, which `is not true` rejects too.
    if (lowest <= bounds[1] and bounds[1] <= bounds[2] and bounds[2] <= highest) is not true then
      return null;
    end if;

    numbers := numbers
      || array(select generate_series(bounds[1], bounds[2], coalesce(parts[3]::integer, 1)));
  end loop;
  return numbers;
end
$$;

-- Returns what is wrong with a cron expression, or null.
create or replace function {schema}.cron_problem(cron text) returns text
  language plpgsql immutable as $$
declare
  weekday_names constant text[] := '{SUN,MON,TUE,WED,THU,FRI,SAT}';
  month_lengths constant integer[] := '{31,29,31,30,31,30,31,31,30,31,30,31}';
  fields text[] := regexp_split_to_array(upper(btrim(cron) collate "C"), ' +');
  days integer[];
  months integer[];
begin
  if fields[1] like '@%' then
    return case when array_to_string(fields, ' ') not in (
        '@HOURLY', '@DAILY', '@MIDNIGHT', '@WEEKLY', '@MONTHLY', '@YEARLY', '@ANNUALLY')
      then 'the names are @hourly, @daily, @midnight, @weekly, @monthly, @yearly, @annually' end;
  elsif cardinality(fields) <> 5 then
    return 'it needs five fields: minute, hour, day of month, month, day of week';
  end if;

  -- `L` is the last day of the month, and `?` is any day. Both occur in every month, so day 1 can
  -- stand for them in the checks below.
  days := case
    when fields[3] in ('L', '?') then '{1}'
    else {schema}.cron_numbers(fields[3], 1, 31)
  end;
  months := {schema}.cron_numbers(fields[4], 1, 12,
    '{JAN,FEB,MAR,APR,MAY,JUN,JUL,AUG,SEP,OCT,NOV,DEC}');

  return case
    when {schema}.cron_numbers(fields[1], 0, 59) is null then 'the minute must be from 0 to 59'
    when {schema}.cron_numbers(fields[2], 0, 23) is null then 'the hour must be from 0 to 23'
    when days is null then 'the day of month must be from 1 to 31, or L for the last'
    when months is null then 'the month must be from 1 to 12, or JAN to DEC'
    -- The first pattern accepts `?`, `FRI#2` for the second Friday of the month, and `FRIL` for the
    -- last. Any other field is a list, and may start with `+`, which means that both day fields
    -- must match.
    when fields[5] !~ '^(\?|([0-7]|SUN|MON|TUE|WED|THU|FRI|SAT)(#[1-5]|L))$'
        and {schema}.cron_numbers(regexp_replace(fields[5], '^\+(?=\w)', ''), 0, 7, weekday_names)
          is null
      then 'the day of week must be from 0 to 7, or SUN to SAT'
    -- The day of month must occur, unless a day of week can match instead.
    when (fields[5] in ('*', '?') or fields[5] like '+%')
        and not exists (select from unnest(days) d, unnest(months) m where d <= month_lengths[m])
      then 'none of these months has such a day'
  end;
end
$$;

-- Warns if a valid expression ticks when either of its day fields matches, since most who write
-- such an expression mean both.
create or replace function {schema}.warn_of_either_day(cron text) returns void
  language plpgsql as $$
declare
  fields text[] := regexp_split_to_array(btrim(cron), ' +');
begin
  if fields[3] not in ('*', '?') and fields[5] not in ('*', '?') and fields[5] not like '+%' then
    raise warning 'the schedule ticks when either the day of month % or the day of week % matches',
      fields[3], fields[5]
      using hint = 'To require both, put + before the weekday, as in +FRI. '
        'If either is meant, set a schedule for each.';
  end if;
end
$$;

-- Returns whether a name is an IANA time zone that engines know, in upper or lower case.
--
-- The name is tried out, because PostgreSQL's list of names takes too long to read. The colon keeps
-- PostgreSQL from taking it for an abbreviation or a POSIX rule.
create or replace function {schema}.is_time_zone(name text) returns boolean
  language plpgsql stable as $$
begin
  return name ~ '^[A-Za-z][A-Za-z0-9_+-]*(/[A-Za-z][A-Za-z0-9_+-]*){0,2}$'
    and name !~* '^(posix|right/|localtime|factory)'
    and now() at time zone (':' || name) is not null;
exception when invalid_parameter_value then
  return false;
end
$$;

-- Returns the instant at which the clocks of a zone first show the time `local`, or jump over it.
-- If they jump from 02:00 to 03:00, then 02:30 means the instant of that jump. If 02:30 occurs
-- twice, it means the first time, whereas `at time zone` takes the second.
--
-- The triggers of timers call this function. Engines place the ticks of periodic jobs and schedules
-- in the same way.
create or replace function {schema}.instant_of(local timestamp, zone_name text) returns timestamptz
  language plpgsql stable as $$
declare
  -- `is_time_zone` explains the colon.
  zone text := ':' || zone_name;
  usual timestamptz := local at time zone zone;
  -- The same time with the offset of a day earlier, from before any change of the clocks.
  earlier timestamptz := ((local - interval '24 hours') at time zone zone) + interval '24 hours';
  skipped interval;
begin
  -- A candidate is right if the clocks show `local` at that instant. `earlier` is tried first, so
  -- that it wins if both are right.
  if local is null or earlier at time zone zone = local then
    return earlier;
  elsif usual at time zone zone = local then
    return usual;
  end if;

  -- The clocks skip this time, so the result is the minute at which they jump.
  skipped := (usual at time zone zone) - local;
  return (
    select min(t) from generate_series(date_trunc('minute', usual - skipped), usual, '1 minute') t
    where t at time zone zone >= local);
end
$$;
