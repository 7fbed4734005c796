-- One row if the schema has moves of tenants.
select where to_regclass(quote_ident({schema_name}) || '.tenant_move') is not null;
