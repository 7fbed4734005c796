-- Draws the ids of a new endpoint and a new secret in advance, because sealed values are bound to
-- them.
--
-- Always one row.
select nextval('{schema_in_literal}.endpoint_id_seq') as endpoint_id,
  nextval('{schema_in_literal}.endpoint_secret_id_seq') as secret_id
