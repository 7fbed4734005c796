-- The last step of an erasure that deletes: removes the customer's name from the tables that the
-- steps for events and jobs do not cover, such as the audit log, endpoints and lanes.
--
-- `erase_selection.sql` explains the selection `w`. If it has neither `subject` nor `payload`, it
-- selects a whole tenant.

-- Returns the present and former names of the deleted subscriptions of a tenant that is selected as
-- a whole, except those that a live subscription has.
create or replace function {schema}.former_subscriptions(w jsonb) returns text[]
  language sql stable as $$
  select array(
    select unnest(array_append(s.former_names, s.name))
    from {schema}.subscription s
    where not w ?| '{subject,payload}' and s.tenant = w ->> 'tenant'
    except
    select unnest(array_append(s.former_names, s.name))
    from {schema}.subscription s
    where s.deleted_at is null)
$$;

-- Lists the rows that name a customer: their table, a condition, and the assignment that removes
-- the name. Without an assignment, the row is deleted. The rows that engines wait for come last, so
-- that they are locked only briefly. A condition has these parameters:
--
--   $1  the tenant, or null for all
--   $2  the subject
--   $3  whether the whole tenant is selected
--   $4  the names of its deleted subscriptions
--   $5  their ids
--   $6  the ids of the selected lanes
create or replace function {schema}.erasure_rules()
  returns table (source text, condition text, assignment text) language sql immutable as $$ values
  -- The audit entries whose `target` names the customer. The condition has two halves:
  --
  -- - For a whole tenant, the entries about the tenant, its subscriptions and its sources.
  -- - The entries about a key, whose target is `subscription/NAME/TENANT/KEY`: for a whole tenant
  --   all of its keys, and otherwise the key that equals the subject.
  --
  -- In the second half, `rest` is `TENANT/KEY`. A slash in its tenant is escaped, except in entries
  -- from before schema version 46, so `tenant` takes both spellings of $1. If all tenants are
  -- searched, it is the entry's own tenant.
  ('audit',
    $if$ $3 and (target = 'tenant/' || $1 or strpos(target || ',', ', tenant ' || $1 || ',') > 0
        or substring(target from '^(?:subscription/|jobs of )([^/,]+)') = any($4)
        or target in (
          select 'source/' || s.name collate "default" from {schema}.source s where s.tenant = $1))
      or target like 'subscription/%/%/%' and exists (
        select from substring(target from '^subscription/[^/]+/(.*)') rest,
          unnest(array[
            coalesce($1, split_part(rest, '/', 1)),
            replace(replace($1, '%', '%25'), '/', '%2F')]) tenant
        where case when $3 then starts_with(rest, tenant || '/')
          else rest = tenant || '/' || $2 end)$if$,
    $set$target = 'erased'$set$),

  -- The entries about what the tenant has done in its portal.
  ('audit',
    $if$ $3 and via = 'portal' and actor = 'tenant ' || $1 $if$,
    $set$actor = 'erased'$set$),

  ('applied', 'subscription_id = any($5)', null),
  ('alert', $if$ $3 and (details ->> 'tenant' = $1 or about = any($4))$if$, null),
  ('backlog_limit', $if$ $3 and scope = 'tenant' and name = $1 $if$, null),

  -- The replays of the tenant, or of the key that equals the subject. Setting `last_seq` to -1
  -- empties the range of events, which ends an unfinished replay, and keeps the row from matching
  -- again.
  ('replay',
    $if$ last_seq >= 0
      and case when $3 then tenant = $1 else key = $2 and coalesce(tenant = $1, true) end$if$,
    $set$key = 'erased', tenant = null, last_seq = -1, max_seq = -1$set$),

  ('endpoint', '$3 and tenant = $1', null),
  ('source', '$3 and tenant = $1', null),

  ('subscription',
    'id = any($5)',
    $set$name = 'erased-' || id, tenant = null, filter = null,
    former_names = null, settings = '{}', filter_error = null, filter_error_at = null$set$),

  -- The changes above make triggers save the old settings of the endpoints and subscriptions here,
  -- so this rule comes after them.
  ('routing_history',
    $if$ $3
      and (settings ->> 'tenant' = $1 or source = 'subscription' and key = any($5::text[]))$if$,
    null),

  -- These rows have the hashes of deleted endpoints, which keep an import from creating them again.
  -- So they stay, and lose only the tenant's name.
  ('former_endpoint', '$3 and tenant = $1', 'tenant = null'),

  -- Lanes are reset, not deleted, because they may have other jobs. Engines delete empty lanes.
  ('lane',
    'id = any($6)',
    'tenant = null, key = null, next_due_at = now(), version = version + 1,
    held = null, held_reason = null, held_until = null, held_at = null, held_job_id = null,
    running_max = null, rate_jobs = null, rate_per_ms = null')
$$;

-- The step `names`: applies `erasure_rules`, whose comment lists the parameters $1 to $6. It counts
-- all rows before it changes any, so that the rows which triggers add are not counted.
create or replace function {schema}.erase_names(w jsonb,
  out last bigint, out counts jsonb) language plpgsql as $$
declare
  is_whole_tenant boolean := not w ?| '{subject,payload}';
  subscription_names text[] := {schema}.former_subscriptions(w);
  subscription_ids integer[] := array(
    select s.id from {schema}.subscription s
    where is_whole_tenant and s.tenant = w ->> 'tenant' and s.deleted_at is not null);

  -- The lanes of the whole tenant, or those whose key is the subject. The key of a webhook's lane
  -- is an endpoint's id, and never a subject.
  lane_ids bigint[] := array(
    select l.id
    from {schema}.lane l
    join {schema}.subscription s on s.id = l.subscription_id
    where (l.tenant = w ->> 'tenant' or not w ? 'tenant')
      and case
        when is_whole_tenant then s.lane_by is distinct from 'subscription'
        else l.key = w ->> 'subject' and s.lane_by = 'key' and s.name <> 'webhook.delivery'
      end);

  rule record;
  matches bigint;
begin
  for rule in select * from {schema}.erasure_rules() loop
    execute format('select count(*) from %s.%I where %s',
        {schema_literal}, rule.source, rule.condition)
      into matches
      using w ->> 'tenant', w ->> 'subject', is_whole_tenant, subscription_names, subscription_ids,
        lane_ids;
    counts := {schema}.add_counts(counts, jsonb_build_object(
      case rule.source when 'endpoint' then 'endpoints' else 'other_rows' end, matches));
  end loop;

  if (w -> 'dry_run')::boolean then
    return;
  end if;

  for rule in select * from {schema}.erasure_rules() loop
    execute format(
        case when rule.assignment is null then 'delete from %s.%I where %s'
          else 'update %s.%I set %4$s where %3$s' end,
        {schema_literal}, rule.source, rule.condition, rule.assignment)
      using w ->> 'tenant', w ->> 'subject', is_whole_tenant, subscription_names, subscription_ids,
        lane_ids;
  end loop;

  -- With a link to the portal, the customer could create endpoints again.
  if is_whole_tenant then
    {revoke_portal_links(tenant => w ->> 'tenant')};
  end if;

  -- A backlog limit may have been deleted, so `event_type.is_limited` is brought up to date.
  perform {schema}.mark_limited_types();
end
$$;
