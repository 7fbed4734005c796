-- Returns a page of a tenant's schedules as a JSON array. Each element also names the tenant.
--
-- Parameters:
--   :tenant  text
--   :kind    text  or null for all
--   :after   text  the page starts after the schedule with this id
select coalesce(jsonb_agg(to_jsonb(c) || to_jsonb(t) order by c.id), '[]')::text
from (select :tenant::text as tenant) t,
  -- The null is `only_key`: schedules with any key are listed.
  {schema}.list_schedules(t.tenant, :kind, null, :after::bigint) c
