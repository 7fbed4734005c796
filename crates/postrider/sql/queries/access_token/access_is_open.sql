-- Whether no token was ever made. Always one row. Index: the primary key, one look.
select not exists (select from {schema}.access_token) as is_open
