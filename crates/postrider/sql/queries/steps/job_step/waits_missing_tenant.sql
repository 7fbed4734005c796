-- Finds, in a sample of the waiting jobs, those whose awaited event was recorded without a tenant.
--
-- No row: there is none.
select distinct m.id
from {schema}.jobs_missing_tenant() m(id)
order by m.id
