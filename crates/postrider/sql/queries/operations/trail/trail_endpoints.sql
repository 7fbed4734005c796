-- Lists endpoints for an event's trail, each with its newest delivery of the event. To explain a
-- missing delivery, it also gives the endpoint's settings at a given time, and these flags:
--
--   is_later                       the endpoint was created after that time
--   has_changed                    its settings have changed since
--   matches_type, matches_subject  those settings match the event's type, and its subject
--   is_filtered                    there is no job although they match, and the filter says no
--
-- The conditions mirror those of `endpoint_expand`. They rely on `endpoint_type` keeping the rows
-- of internal types and of globs that are no longer used.
--
-- Parameters:
--   :seq             bigint       of the event
--   :occurred_at     timestamptz  of the event
--   :settings_at     timestamptz  the time, or null for the current settings
--   :endpoint_id     bigint       one endpoint, or null for those of the event's tenant
--   :candidates_max  bigint       the most endpoints from each source of candidates
--
-- Indexes: event_is_one, an_endpoint_has_a_glob_once, endpoint_of_tenant, routing_history_deleted,
-- routing_history_of_row, job_of_endpoint, job_history_of_endpoint.
-- No row: there are no endpoints.
with the_event as materialized (
  select * from {schema}.event_at(:seq, :occurred_at) e
),

kind as materialized (
  select s.id, s.lane_by
  from {schema}.subscription s
  where s.name = 'webhook.delivery'
),

-- The given endpoint, or else the tenant's: those with a matching glob, the newest, and those
-- deleted since `:settings_at`.
candidate as (
  select :endpoint_id as id
  where :endpoint_id is not null
  union
  (select g.endpoint_id
   from {schema}.endpoint_type m
   join {schema}.endpoint_glob g on g.tenant = (select tenant from the_event) and g.glob = m.glob
   where :endpoint_id is null and m.type = (select type from the_event)
   limit :candidates_max)
  union
  (select n.id
   from {schema}.endpoint n
   where :endpoint_id is null and n.tenant = (select tenant from the_event)
   order by n.id desc limit :candidates_max)
  union
  (select h.key::bigint
   from {schema}.routing_history h
   where :endpoint_id is null
     and h.is_deleted
     and h.settings ->> 'tenant' = (select tenant from the_event)
     and h.replaced_at > :settings_at
   order by h.replaced_at limit :candidates_max)
),

-- Each candidate's settings at `:settings_at`, whether they match the event, and its newest job for
-- the event.
described as materialized (
  select c.id, n.url, delivery.job_id,
    config.globs, config.tenant, config.filter, config.disabled_reason,
    coalesce(config.created_at > :settings_at, false) as is_later,
    h.settings is not null as has_changed,
    fit.matches_type, fit.matches_subject,
    -- The filter matters only if nothing else explains why there is no job.
    case
      when delivery.job_id is null
        and config.tenant = e.tenant
        and fit.matches_type
        and fit.matches_subject
        then config.filter::jsonpath
    end as deciding_filter
  from the_event e
  cross join candidate c
  left join {schema}.endpoint n on n.id = c.id
  -- The settings that were replaced first after that time. Without any, the current ones apply.
  left join lateral (
    select h.settings
    from {schema}.routing_history h
    where h.source = 'endpoint'
      and h.key = c.id::text
      and h.replaced_at > :settings_at
    order by h.id limit 1) h on true
  cross join jsonb_to_record(coalesce(h.settings, to_jsonb(n)))
    config(
      tenant text, created_at timestamptz, globs text[], subject_patterns text[], filter text,
      disabled_reason text)
  cross join lateral (
    select config.subject_patterns is null or e.subject like any (config.subject_patterns)
        as matches_subject,
      exists (
        select from {schema}.endpoint_type m
        where m.type = e.type and m.glob = any(config.globs)) as matches_type) fit
  cross join lateral (
    select max(j.id) as job_id
    from kind k
    cross join lateral (
      select j.id
      from {schema}.job j
      where j.lane_id = {schema}.lane_of(k.id, k.lane_by, e.tenant, c.id::text, is_batched => false)
        and j.event_seq = :seq
        and j.key = c.id::text
      union all
      select f.id
      from {schema}.job_history f
      where f.key = c.id::text
        and f.event_seq = :seq
        and f.subscription_id = k.id offset 0) j) delivery
  -- Leaves out a candidate that has neither current settings nor replaced ones.
  where config.tenant is not null
),

filtered as materialized (
  -- The event as the filters get it. Each filter gets a copy, so a large payload is cut down to
  -- the fields that the filters name.
  select {filter_document(
    event => e,
    data => case
      when pg_column_size(e.data) <= 65536 then e.data
      else {schema}.data_for_filters(e.data, array(select d.deciding_filter from described d))
    end)} as event
  from the_event e
)

select d.id, d.url, d.job_id, d.globs, d.tenant, d.filter, d.disabled_reason, d.is_later,
  d.has_changed, d.matches_type, d.matches_subject,
  case
    when d.deciding_filter is not null
      then {schema}.filter_verdict(d.deciding_filter, (select event from filtered))
  end is not distinct from 'no' as is_filtered
from described d
order by d.id
