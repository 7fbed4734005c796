-- One row if the schema has steps and groups.
select where to_regclass(quote_ident({schema_name}) || '.job_step') is not null;
