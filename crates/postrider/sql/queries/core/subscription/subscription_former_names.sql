-- Lists the live subscriptions that have been renamed, with the names that they had.
--
-- Index: subscription_renamed. No row: there is none.
select s.name, s.former_names
from {schema}.subscription s
where s.former_names is not null and s.deleted_at is null
