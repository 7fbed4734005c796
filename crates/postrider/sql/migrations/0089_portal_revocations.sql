-- A portal link is valid only while it carries its tenant's generation. That is 0 without a row, and
-- each revocation raises it. The tenant is hashed, because the row outlives its erasure.
create table {schema}.portal_revocation (
  tenant_hash bytea primary key,
  generation bigint not null
);
