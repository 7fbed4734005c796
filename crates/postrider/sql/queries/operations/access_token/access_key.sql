-- Reads the key with which tokens and web sessions are hashed.
--
-- Always one row.
select k.key
from {schema}.access_key k
