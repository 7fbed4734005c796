-- Revokes all portal links that a tenant has now.
--
-- Takes:
--   {tenant}  the tenant
--
-- Gives an insert.
insert into {schema}.portal_revocation as r (tenant_hash, generation)
values (sha256(convert_to({tenant}, 'UTF8')), 1)
on conflict (tenant_hash) do update set generation = r.generation + 1
