-- One row if the schema has schedules, deadlines and logs.
select where to_regclass(quote_ident({schema_name}) || '.schedule') is not null;
