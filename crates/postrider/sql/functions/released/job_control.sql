-- What version 0.3.0 needs of the functions that cancel jobs and report their state.

-- Cancels a job for version 0.3.0, whose `reason` is the text of the error.
create or replace function {schema}.cancel_unfinished(job_id bigint, reason text, at timestamptz)
  returns table (was text, lane_id bigint) language plpgsql as $$
begin
  return query select * from {schema}.cancel_or_stop(job_id, 'cancelled', reason, at);
end
$$;

-- A role that may call `job_status` is granted `job_details`, which the libraries call now. One
-- that may call `cancel_unfinished` is granted `cancel_or_stop`, which that function needs. PUBLIC,
-- which is the grantee 0, and the owner are left out.
do $$
declare
  allowed record;
begin
  for allowed in
    select a.grantee::regrole as role, f.successor
    from (values
      ('job_status(bigint, text, text)', 'job_details(bigint, text, text)'),
      ('cancel_unfinished(bigint, text, timestamptz)',
        format('cancel_or_stop(bigint, %s.end_reason, text, timestamptz)', {schema_literal}))
    ) f(function, successor)
    join pg_catalog.pg_proc p on p.oid = to_regprocedure({schema_literal} || '.' || f.function)
    cross join pg_catalog.aclexplode(p.proacl) a
    where a.grantee not in (0, p.proowner)
  loop
    execute format('grant execute on function %s.%s to %s', {schema_literal}, allowed.successor,
      allowed.role);
  end loop;
end
$$;
