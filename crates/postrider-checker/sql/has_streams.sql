-- One row if the schema stores the owners of streams, and with them the lanes of a row's keys.
select where to_regclass(quote_ident({schema_name}) || '.stream') is not null;
