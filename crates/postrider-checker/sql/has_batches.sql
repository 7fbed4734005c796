-- One row if the schema has batches.
select from pg_attribute
where attrelid = to_regclass(quote_ident({schema_name}) || '.job') and attname = 'batch_size';
