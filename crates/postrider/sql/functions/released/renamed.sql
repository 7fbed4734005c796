-- The names under which the functions of version 0.3.0 lock a job and a group. An application's
-- call that began before the upgrade still runs such a function, and must not fail.

create or replace function {schema}.hold_job(job_id bigint, token bigint) returns text
  language sql as $$
  select {schema}.lock_leased_job(job_id, token)
$$;

create or replace function {schema}.hold_group(tenant text, name text) returns {schema}.job_group
  language sql as $$
  select {schema}.lock_group(tenant, name)
$$;
