-- Counts the live processes that handle each subscription, by their workflow version.
--
-- Indexes: session_live, a_session_registers_once.
select r.subscription_id, r.version, count(*) as workers
from {schema}.session o
join {schema}.registration r on r.session_id = o.id
where o.ended_at is null and o.expires_at >= now() and r.version is not null
group by r.subscription_id, r.version
