-- Adds routes.
--
-- Parameters:
--   :types             text[]
--   :subscription_ids  integer[]  the subscription for each element of `:types`
insert into {schema}.route (type, subscription_id)
select *
from unnest(:types::text[], :subscription_ids::integer[])
on conflict do nothing
