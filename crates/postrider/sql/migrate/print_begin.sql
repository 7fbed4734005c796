-- Migrates a Postrider schema from version {first} or later to version {last}. The statements are
-- self-contained and idempotent, and may run in one transaction or several.
do {quote}
declare
  propagates boolean := current_setting('citus.enable_ddl_propagation', true) = 'on';
begin
  perform pg_advisory_xact_lock({migrate_key});
  perform set_config('citus.enable_ddl_propagation', 'off', true) where propagates;
  execute {text};
  perform set_config('citus.enable_ddl_propagation', 'on', true) where propagates;
  if (select v.version from ({version_query}) v) > {last} then
    raise exception using hint = 'Use the script from the newer program.', message = format(
      'the schema %s is at version %s, but this script ends at {last}', {schema_literal},
      (select v.version from ({version_query}) v));
  elsif (select v.version from ({version_query}) v) < {first} then
    raise exception using hint = 'Print the script without --from.', message = format(
      'the schema %s is at version %s, but this script starts at {first}', {schema_literal},
      (select v.version from ({version_query}) v));
  end if;
end
{quote};
