-- How often a tenant's portal links were revoked. A link is valid only while it carries that
-- number, which is 0 without a row. The tenant is hashed, because the row outlives its erasure.
create table {schema}.portal_revocation (
  tenant_hash bytea primary key,
  generation bigint not null
);
