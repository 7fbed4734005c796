-- Running jobs that no pull client holds, as `token.job`.
select j.lease_token || '.' || j.id
from postrider.job j join postrider.subscription s on s.id = j.subscription_id
where j.state = 'running' and s.sink is distinct from 'pull' limit 20
