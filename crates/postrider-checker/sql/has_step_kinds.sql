-- One row if steps have a `kind` and a `selection`.
select from pg_attribute
where attrelid = to_regclass(quote_ident({schema_name}) || '.job_step') and attname = 'selection';
