lock table {schema}.job, {schema}.job_step in access exclusive mode;

-- The deadline of a job that has not started; see `functions/expiry.sql`.
alter table {schema}.job add column start_by timestamptz;

-- The schedules that applications set; see `functions/schedules.sql`. They are no rows of
-- `periodic`, whose ticks version 0.2.0 would enqueue without their tenant.
create table {schema}.schedule (
  id bigint generated always as identity primary key,
  due_at timestamptz,
  counts_from timestamptz,
  next_tick_at timestamptz,
  last_tick_at timestamptz,
  last_job_id bigint,
  revision bigint not null default 1,
  tenant text not null,
  kind text collate "C" not null,
  key text not null,
  cron text,
  time_zone text not null,
  catch_up text not null,
  arguments jsonb not null,
  problem text,
  constraint a_key_has_one_schedule unique (tenant, kind, key),
  constraint a_schedule_catches_up_in_a_known_way check (catch_up in ('skip', 'once', 'all'))
);
create index schedule_due on {schema}.schedule (due_at) where due_at is not null;
create index schedule_of_tenant on {schema}.schedule (tenant, id);
create index schedule_with_problem on {schema}.schedule (id) where problem is not null;

-- The logs of jobs; see `functions/job_log.sql`.
create table {schema}.log_entry (
  job_id bigint not null,
  at timestamptz not null,
  lease_token bigint,
  number integer not null,
  attempt integer not null,
  chunk integer,
  bytes_so_far integer not null,
  dropped integer not null,
  level text,
  data jsonb,
  constraint an_entry_is_numbered_once primary key (job_id, number),
  constraint an_entry_is_a_value_or_a_gap check ((data is null) = (dropped > 0))
);

alter table {schema}.job_step add column has_log boolean;

-- A log goes with its job's row without a name. So retention, erasures and moves delete it, also
-- those of version 0.2.0.
create function {schema}.forget_log() returns trigger
  language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
  delete from {schema}.log_entry e where e.job_id = old.job_id;
  return null;
end
$$;
revoke all on function {schema}.forget_log() from public;

create trigger forget_log after delete on {schema}.job_step for each row
  when (old.has_log) execute function {schema}.forget_log();
