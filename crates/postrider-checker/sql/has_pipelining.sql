-- One row if the schema has pipelined subscriptions, and with them the hashes of a row's keys.
select from pg_attribute
where attrelid = to_regclass(quote_ident({schema_name}) || '.subscription') and attname = 'is_pipelined';
