-- Draws the ids of a new endpoint and secret, to which sealed values are bound. Always one row.
select nextval('{schema_in_literal}.endpoint_id_seq') as endpoint_id,
  nextval('{schema_in_literal}.endpoint_secret_id_seq') as secret_id
