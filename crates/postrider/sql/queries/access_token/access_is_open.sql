-- Whether no token has ever been created. Always one row. Index: the primary key, one probe.
select not exists (select from {schema}.access_token) as is_open
