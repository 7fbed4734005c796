-- Creates an endpoint, or replaces its settings.
--
-- Parameters:
--   :columns         jsonb    an object from column names to values
--   :headers_sealed  bytea    the sealed headers, login and style
--   :has_consented   boolean  whether the receiver consented
--
-- Index: endpoint_pkey. Always one row.
insert into {schema}.endpoint as n (
  id, tenant, headers_sealed, consented_at, created_at, url, description, globs, subjects,
  subject_patterns, filter, format, header_names, headers_key_id, permanent_statuses, running_max,
  rate_jobs, rate_per_ms, allowed_per_minute, label, tenant_description, oauth_token_url,
  oauth_client_id, oauth_client_auth, oauth_scope, oauth_audience, login_secrets,
  client_certificate_expires_at, style
)
select id, tenant, :headers_sealed,
  case when :has_consented then clock.now end,
  clock.now, url, description, globs, subjects, subject_patterns, filter, format, header_names,
  headers_key_id, permanent_statuses, running_max, rate_jobs, rate_per_ms, allowed_per_minute,
  label, tenant_description, oauth_token_url, oauth_client_id, oauth_client_auth, oauth_scope,
  oauth_audience, login_secrets, client_certificate_expires_at, style
from jsonb_populate_record(null::{schema}.endpoint, :columns), (select {now} as now) clock
on conflict (id) do update
set url = excluded.url,
  description = excluded.description,
  globs = excluded.globs,
  subjects = excluded.subjects,
  subject_patterns = excluded.subject_patterns,
  filter = excluded.filter,
  format = excluded.format,
  header_names = excluded.header_names,
  headers_key_id = excluded.headers_key_id,
  headers_sealed = :headers_sealed,
  permanent_statuses = excluded.permanent_statuses,
  running_max = excluded.running_max,
  rate_jobs = excluded.rate_jobs,
  rate_per_ms = excluded.rate_per_ms,
  allowed_per_minute = excluded.allowed_per_minute,
  label = excluded.label,
  tenant_description = excluded.tenant_description,
  oauth_token_url = excluded.oauth_token_url,
  oauth_client_id = excluded.oauth_client_id,
  oauth_client_auth = excluded.oauth_client_auth,
  oauth_scope = excluded.oauth_scope,
  oauth_audience = excluded.oauth_audience,
  login_secrets = excluded.login_secrets,
  client_certificate_expires_at = excluded.client_certificate_expires_at,
  style = excluded.style,
  consented_at = case
    when n.url = excluded.url then coalesce(n.consented_at, excluded.consented_at)
    else excluded.consented_at
  end
returning n.id
