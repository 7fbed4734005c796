-- The URLs that endpoints have had, so that an import does not create them again; see
-- `functions/former_endpoints.sql`. An erasure clears the tenant, and keeps the hash.
create table {schema}.former_endpoint (
  id bigint generated always as identity primary key,
  tenant text,
  hash bytea not null constraint a_former_endpoint_is_noted_once unique
);

-- A trigger also notes what version 0.2.0 deletes. Its body comes from `functions/`.
create function {schema}.note_former_endpoint() returns trigger
  language plpgsql as 'begin return null; end';
revoke all on function {schema}.note_former_endpoint() from public;

create trigger note_deleted after delete on {schema}.endpoint
  for each row execute function {schema}.note_former_endpoint();

create trigger note_former_url after update of url on {schema}.endpoint
  for each row when (old.url <> new.url) execute function {schema}.note_former_endpoint();
