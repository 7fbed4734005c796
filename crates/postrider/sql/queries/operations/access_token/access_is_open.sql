-- Tells whether access is open, which it is until the first token is created.
--
-- Index: the primary key, one probe. Always one row.
select not exists (select from {schema}.access_token) as is_open
