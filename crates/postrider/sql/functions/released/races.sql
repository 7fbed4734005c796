-- The `review_wait` that version 0.3.0 calls, which lacks the last parameter, `rival_at`.
create or replace function {schema}.review_wait(
  job_id bigint, token bigint, name text, shift interval, out result jsonb, out delay interval)
  language sql security definer set search_path = pg_catalog, pg_temp as $$
  select * from {schema}.review_wait(job_id, token, name, shift, null)
$$;
