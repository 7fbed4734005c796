-- One row if the schema remembers the times for which timers have set jobs.
select from pg_attribute
where attrelid = to_regclass(quote_ident({schema_name}) || '.unique_key') and attname = 'timer_time';
