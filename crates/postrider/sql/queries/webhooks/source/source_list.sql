-- Lists sources by name, with the outcomes of the last week. `refusal` is the reason of the latest
-- refused request that still matters.
--
-- Parameters:
--   :name  text  null for all
--
-- Indexes: the primary keys.
select s.name, s.created_at, week.outcomes,
  -- A limit above 4 MiB has a column of its own, and 4194303 stands for it in the stored settings.
  case
    when s.settings -> 'body_bytes_max' = '4194303' and s.large_body_bytes_max is not null
      then jsonb_set(s.settings, '{body_bytes_max}', to_jsonb(s.large_body_bytes_max))
    else s.settings
  end as settings,
  case
    when s.old_secret_expires_at > now() then s.old_secret_expires_at
  end as old_secret_expires_at,
  (select o.reason
   from {schema}.source_outcome o
   where o.source = s.name
     and o.reason is not null
     and o.last_at > greatest(s.updated_at, now() - interval '1 day')
     and case
       -- Scanners cause these refusals too, so they count only while nothing gets through.
       when o.outcome in ('incomplete', 'unsigned') then week.accepted_at is null
       -- These refusals count for an hour, because one accepted request does not prove that they
       -- have ended.
       when o.outcome in ('invalid', 'over_rate', 'too_large', 'unsupported_encoding')
         and o.last_at > now() - interval '1 hour'
         then true
       -- Any other refusal counts until a request is accepted.
       else o.last_at > coalesce(week.accepted_at, '-infinity')
     end
   order by o.last_at desc limit 1) as refusal
from {schema}.source s
cross join lateral (
  select coalesce(jsonb_agg(o order by o.last_at desc), '[]') as outcomes,
    max(o.last_at) filter (where o.outcome in ('duplicate', 'recorded')) as accepted_at
  from {schema}.source_outcome o
  where o.source = s.name and o.last_at > now() - interval '7 days') week
where :name is null or s.name = :name
order by s.name
