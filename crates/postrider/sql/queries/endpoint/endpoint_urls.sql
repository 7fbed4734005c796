-- The URLs of endpoints. $1 ids. Index: endpoint_pkey. No row for a deleted endpoint.
select n.id, n.url from {schema}.endpoint n where n.id = any($1)
