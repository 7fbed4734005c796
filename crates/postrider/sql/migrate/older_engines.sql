-- Explains why the schema cannot be migrated while engines of version 0.1.0 have live sessions, and
-- names the first ten. No row: there is none. Those that expired before `now()` are ended by migration 57.
select format('the schema %s cannot be migrated while an engine of version 0.1.0 runs: %s%s', {schema_literal},
    array_to_string((array_agg(distinct s.name))[:10], ', '),
    case when count(distinct s.name) > 10 then format(' and %s more', count(distinct s.name) - 10) end) as message,
  'stop each one, or first replace it with version 0.1.1, then migrate again; '
    || 'one that was killed counts until its session expires, by default after 15 seconds' as hint
from {schema}.session s
where s.version = '0.1.0' and s.ended_at is null and s.expires_at >= now()
having count(*) > 0
