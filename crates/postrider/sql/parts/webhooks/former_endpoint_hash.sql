-- The hash by which `former_endpoint` knows a tenant's URL. The URL itself may contain a secret.
--
-- Takes:
--   {tenant}  the tenant
--   {url}     the normalized URL
--
-- Gives a bytea expression.
sha256(convert_to(jsonb_build_array(({tenant})::text, ({url})::text)::text, 'UTF8'))
