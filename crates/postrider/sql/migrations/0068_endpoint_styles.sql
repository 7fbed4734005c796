-- The settings with which an endpoint sends in another sender's style, by key. This copy is for
-- display. Deliveries use the one in `headers_sealed`, which version 0.1.1 then cannot parse. So
-- that version neither sends to the endpoint nor changes its settings, and uses no attempt.
alter table {schema}.endpoint
  add column style jsonb,
  drop constraint headers_are_sealed,
  add constraint headers_are_sealed check (
    (cardinality(header_names || login_secrets) > 0 or style is not null)
      = (headers_sealed is not null)
    and (headers_sealed is null) = (headers_key_id is null)
    and cardinality(header_names) <= 20) not valid;

-- Version 0.1.1 counts each such delivery as a failure of the endpoint. This names the real cause,
-- and keeps the failures enough for an alert, but too few for the pause of five minutes and too
-- recent to warn the tenant or disable the endpoint.
create function {schema}.excuse_older_engine() returns trigger
  language plpgsql set search_path = pg_catalog, pg_temp as $$
begin
  new.last_error := 'not sent: the endpoint''s style needs an engine of version 0.2.0 or later';
  new.failures := least(new.failures, 4);
  new.failing_since := greatest(new.failing_since, new.last_failure_at - interval '1 hour');
  return new;
end
$$;
revoke all on function {schema}.excuse_older_engine() from public;

create trigger excuse_older before update of last_error on {schema}.endpoint for each row
  when (new.style is not null
    and new.last_error ~ '^not sent: (secret: |the decrypted headers are not JSON)')
  execute function {schema}.excuse_older_engine();
