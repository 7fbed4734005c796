-- Creates an endpoint or changes one; what is not asked for here stays. $1 id, $2 tenant, $3 url,
-- $4 description, $5 globs, $6 subjects, $7 their patterns, $8 filter, $9 format, $10 header names,
-- $11 master key, $12 sealed headers, $13 permanent statuses, $14 at once, $15 and $16 rate, $17 whether
-- it consented, $18 clock shift in microseconds, $19 how many requests a minute it allows, null for any.
-- Index: endpoint_pkey.
insert into {schema}.endpoint as n (id, tenant, url, description, globs, subjects, subject_patterns,
  filter, format, header_names, headers_key_id, headers_sealed, permanent_statuses, running_max,
  rate_jobs, rate_per_ms, allowed_per_minute, consented_at, created_at)
values ($1, $2, $3, $4, $5, $6, $7, $8::jsonpath, $9, $10, $11, $12, $13, $14, $15, $16, $19,
  case when $17 then now() + $18 * interval '1 microsecond' end, now() + $18 * interval '1 microsecond')
on conflict (id) do update
set url = $3, description = $4, globs = $5, subjects = $6, subject_patterns = $7, filter = $8::jsonpath,
  format = $9, header_names = $10, headers_key_id = $11, headers_sealed = $12, permanent_statuses = $13,
  running_max = $14, rate_jobs = $15, rate_per_ms = $16, allowed_per_minute = $19,
  consented_at = case when n.url = $3 then coalesce(n.consented_at, excluded.consented_at)
    else excluded.consented_at end
returning n.id
