-- Lists the types that go both to a pull subscription and to a tenant's endpoint, each with one
-- such subscription.
--
-- Indexes: the primary keys of route and endpoint_type; endpoint_glob is read at most once.
-- No row: no type goes to both.
select t.type, min(s.name) as subscription
from {schema}.subscription s
join {schema}.route r on r.subscription_id = s.id
join {schema}.endpoint_type t on t.type = r.type
where s.sink = 'pull'
  and s.deleted_at is null
  and t.glob in (select g.glob from {schema}.endpoint_glob g)
group by t.type
order by t.type limit 100
