-- Gives the table `t` a random life, and checks after each step that no time has had two runs, and
-- that a time which has fallen due without one is reported. Every time that is set is a new one.
--
-- Time passes by moving all times back. A run deletes its job, as if the history expired at once.
create table public.ran (at timestamptz);
create table public.cancelled (at timestamptz);

create procedure public.pass_time(span interval, time_column name) language plpgsql as $$
begin
  set local session_replication_role = replica;
  execute format('update public.t set %1$I = %1$I - $1', time_column) using span;
  update public.ran set at = at - span;
  update public.cancelled set at = at - span;
  update postrider.unique_key set timer_time = timer_time - span, kept_until = kept_until - span;
  update postrider.watch_snapshot set since = since - span, forgotten_from = forgotten_from - span,
    forgotten_until = forgotten_until - span;
  update postrider.job set due_at = due_at - span, headers = jsonb_build_object(
    'postrider-timer', (headers ->> 'postrider-timer')::timestamptz - span);
end
$$;

-- The checks need runs to look at, so a life with few of them goes on for up to twice as many steps.
create procedure public.live(seed float, steps int) language plpgsql as $$
declare
  time_column name := 'at';
  origin timestamptz := date_trunc('second', now()) + '30 minutes 0.123456 seconds';
  n int;
  fresh timestamptz;
  action text;
  is_repaired boolean;
  unserved bigint;
  compared record;
begin
  perform setseed(seed);
  set timezone = 'UTC';

  for step in 1..2 * steps loop
    exit when step > steps and (select count(*) from public.ran) > 5;

    n := floor(random() * 8);
    fresh := origin + floor(random() * 20) * interval '1 hour' + step * interval '2 seconds';
    is_repaired := false;
    action := (array[
      'insert into t (id, %1$I) values ($1, $2) on conflict (id) do update set %1$I = $2',
      'insert into t (id, %1$I) values ($1, $2) on conflict do nothing',
      'update t set %1$I = $2 where id = $1',
      'update t set %1$I = null where id = $1',
      'delete from t where id = $1',
      'update t set id = $1 where id = ($1 + 1) %% 8 and not exists (select from t where id = $1)',
      'update t set clinic = chr(97 + $1) where id >= $1',
      'update t set %1$I = date_trunc(''milliseconds'', %1$I), note = ''saved''',
      'alter table t add if not exists extra int',
      'alter table t drop if exists extra',
      'alter table t alter %1$I type timestamp, alter id type bigint, alter clinic type varchar(9)',
      'alter table t alter %1$I type timestamptz, alter id type int, alter clinic type text',
      'create temp table copy on commit drop as table t; truncate t; insert into t table copy',
      'rename', 'cancel', 'repair', 'repair', 'pass', 'pass', 'pass'])[1 + floor(random() * 20)];

    case action
    when 'rename' then
      execute format('alter table t rename %I to %I', time_column, 'at' || step);
      time_column := 'at' || step;
    when 'cancel' then
      insert into public.cancelled
        select (headers ->> 'postrider-timer')::timestamptz from postrider.job
        where arguments = jsonb_build_object('id', n) and postrider.cancel_job(id, tenant) is not null;
    when 'repair' then
      perform postrider.rewatch('public.t');
      perform postrider.timer_cover_all(w, 'public.t') from postrider.watch w;
      is_repaired := true;
    when 'pass' then
      call public.pass_time((1 + n % 3) * interval '1 hour', time_column);
    else
      -- A row that gets another key unseen is a new row to the timer.
      if random() < 0.3 and action !~ 'set id|^alter' then
        set local session_replication_role = replica;
      end if;
      execute format(action, time_column) using n, fresh;
    end case;
    commit;

    with due as (delete from postrider.job where due_at <= now() returning headers)
    insert into public.ran select (headers ->> 'postrider-timer')::timestamptz from due;
    delete from postrider.job_history;
    delete from postrider.unique_key u
      where (kept_until > now()) is not true and not exists (select from postrider.job where id = job_id);

    assert not exists (
      select from (table public.ran union all table public.cancelled) r
      group by date_trunc('second', at) having count(*) > 1),
      format('step %s, %s: a time has had two runs, or one after its cancellation', step, action);

    execute format($query$
      select count(*) from t where %1$I - interval '5 hours' <= now() and date_trunc('second', %1$I)
        not in (select date_trunc('second', at) from (table ran union table cancelled) r)$query$,
      time_column) into unserved;
    compared := postrider.timer_compare((select id from postrider.watch), 100);
    assert compared.overdue + compared.outdated >= unserved and compared.overdue <= unserved,
      format('step %s, %s: %s rows lack their run, but the doctor finds %s', step, action, unserved,
        compared);
    assert not is_repaired or compared.missing + compared.outdated + compared.orphaned = 0,
      format('step %s: a repair has left %s', step, compared);
    commit;
  end loop;
end
$$;
