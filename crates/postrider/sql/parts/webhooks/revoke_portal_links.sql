-- Revokes all portal links that a tenant has now, by raising its *generation*: the number that a
-- link must carry to be valid. The new generation comes from the clock, so that a restored database
-- does not use one again.
--
-- Takes:
--   {tenant}  the tenant
--
-- Gives an insert.
insert into {schema}.portal_revocation as r (tenant_hash, generation)
values (sha256(convert_to({tenant}, 'UTF8')),
  (extract(epoch from clock_timestamp()) * 1000)::bigint)
on conflict (tenant_hash) do update set generation = greatest(r.generation + 1, excluded.generation)
