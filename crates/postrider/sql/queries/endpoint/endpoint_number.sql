-- Draws the ids of a new endpoint and of a new secret: what is sealed is bound to them. Always one row.
select nextval('{schema_in_literal}.endpoint_id_seq') as endpoint_id,
  nextval('{schema_in_literal}.endpoint_secret_id_seq') as secret_id
