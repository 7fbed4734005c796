-- A name that the tenant can see and set in the portal, unlike the operator's description.
-- Existing rows have no label, so the constraint need not scan them.
alter table {schema}.endpoint add column label text,
  add constraint label_fits check (octet_length(label) <= 255) not valid;
