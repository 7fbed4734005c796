-- Decides which events and jobs an erasure covers. `erase.sql` runs the erasure's steps, which use
-- these functions.
--
-- The *selection* `w` is a JSON object:
--
--   tenant            absent if all tenants are searched
--   subject, payload  optional. Without either, the whole tenant is selected, which
--                     `not w ?| '{subject,payload}'` tests.
--   delete            whether rows are deleted, and not only cleared
--   dry_run           whether they are only counted
--   last_seq          the `seq` of the last event to erase; later events are *too new*
--   has_found         only for `erase_neighbours`, which explains it
--
-- Each step of an erasure gets the selection, and reads a *chunk* of 2,000 rows above the id
-- `after`. It returns the `last` id read, its `counts`, and what it `waits_for` if the same rows
-- must be read again. `last` is null in the last chunk, whose upper bound is the largest bigint,
-- 9223372036854775807.
--
-- Clearing a row removes the data by which it was selected. So an erasure leaves *marks* on such
-- rows, which are hashes of its selection. Its later steps recognize the rows by these.
--
-- An erasure's *check* is the dry run that comes after it, and must find nothing.

-- Returns the mark on the workflow steps that link an erased job to its children, and on its
-- discard or cancel event. It is the same whether the erasure clears or deletes, so that any check
-- of the selection finds them.
create or replace function {schema}.link_mark(w jsonb) returns text language sql immutable as $$
  select jsonb_hash_extended(w - '{dry_run,last_seq,delete}'::text[], 0)::text
$$;

-- Returns the mark on a cleared event, which is the value of its header `postrider-erased`. An
-- erasure that only clears writes 'true'. One that deletes writes a hash of its selection, so that
-- another erasure cannot recognize the event by it, and delete the event before its jobs.
create or replace function {schema}.erasure_mark(w jsonb) returns text language sql immutable as $$
  select case when (w -> 'delete')::boolean
    then 'deleting ' || jsonb_hash_extended(w - '{dry_run,last_seq}'::text[], 0)::text
    else 'true' end
$$;

-- Returns whether the selection covers an event or an enqueued job. Callers pass null for what a
-- row lacks, such as the `subject` and `headers` of a job, and the result may be null for false.
--
-- An event that was selected by its payload is recognized by its `erasure_mark` once the payload is
-- cleared. The discard or cancel event of a selected job is recognized by its `link_mark`. The
-- planner inlines this function.
create or replace function {schema}.is_selected(
  w jsonb, tenant text, subject text, key text, data jsonb, headers jsonb) returns boolean
  language sql immutable as $$
  select (tenant = w ->> 'tenant' or not w ? 'tenant')
    and (not w ?| '{subject,payload}'
      or w ->> 'subject' in (subject, key)
      or w ? 'payload'
        and (data @> (w -> 'payload') or headers ->> 'postrider-erased' = {schema}.erasure_mark(w))
      or headers ? 'postrider-erased-with'
        and headers ->> 'postrider-erased-with' = {schema}.link_mark(w))
$$;

-- Returns whether an event is too new for an erasure: its `seq` is above `last_seq`, and it has
-- none of three headers. Two of them show a discard or cancel event, which copies an older payload
-- and so must be erased however new it is. Clearing replaces these headers by `postrider-erased`,
-- which must therefore count too.
create or replace function {schema}.is_too_new(w jsonb, seq bigint, headers jsonb) returns boolean
  language sql immutable as $$
  select seq > (w -> 'last_seq')::bigint
    and (headers ?| '{postrider-discarded-job,postrider-cancelled-job,postrider-erased}')
      is not true
$$;

-- Returns the `ids` of the selected jobs in the next chunk of the table `source`, which is 'job' or
-- 'job_history'.
--
-- The descendants of a selected job are selected too, because they get its data. An ancestor that
-- this erasure has cleared or deleted already is recognized by the mark on its step. One that has
-- expired or given its children up is recognized by the `owner_hashes` of their group.
--
-- Plans are custom, because a generic one would lock the partitions of tables that the call does
-- not read.
create or replace function {schema}.selected_jobs(w jsonb, source text, after bigint,
  out last bigint, out ids bigint[]) language plpgsql set plan_cache_mode = force_custom_plan as $$
declare
  is_whole_tenant boolean := not w ?| '{subject,payload}';
  deleted_names text[] := {schema}.former_subscriptions(w);
begin
  -- The next chunk of each table. `job_chunk` adds `id`, `event_seq`, `event_occurred_at` and
  -- `tenant` to the `columns`. The last column, `has_result`, is whether a job has anything of its
  -- own to erase: an output, an error, earlier attempts or steps.
  with recursive unfinished as (
    {job_chunk(
      table => job,
      table_name => 'job',
      columns => j.subscription_id, j.key, j.arguments, false as has_result,
      after_id => after,
      jobs_max => 2000)}
  ),

  finished as (
    {job_chunk(
      table => job_history,
      table_name => 'job_history',
      columns => j.subscription_id, j.key, j.arguments,
        {reason_of(job => j)} is distinct from 'moved'
          and (j.output is not null or j.last_error <> '[erased]' or j.attempt > 1
            or (select true from {schema}.job_step s where s.job_id = j.id limit 1)),
      after_id => after,
      jobs_max => 2000)}
  ),

  -- The chunk of `source`. The other table is not read.
  scanned as materialized (
    select * from unfinished where source = 'job'
    union all
    select * from finished where source = 'job_history'
  ),

  -- The links from each child in the chunk to its parent, and on up to the first ancestor. A whole
  -- tenant needs no links, because a child has its parent's tenant.
  --
  -- `l` is the row of `step_of_child`, from the parent's step and the children's group. `mark`
  -- equals `link_mark(w)` if the parent is known to be selected, even if it no longer exists.
  lineage as (
    select j.id, l.parent_id,
      case
        -- The group lacks the subject's hash, or no subject is selected. Only a mark that
        -- `erase_finished` has left on the parent's step can tell.
        when (hashtextextended(w ->> 'subject', 0) = any(l.owner_hashes)) is not true
          then l.selection ->> 'erasure'
        -- The group has the subject's hash, but perhaps from an event that is too new. In that case
        -- the parent still exists, and `chosen` judges it.
        when exists (
          select from {schema}.event e
          where e.seq > (w ->> 'last_seq')::bigint and e.occurred_at <= l.began_at
            and w ->> 'subject' in (e.subject, e.key))
          then l.selection ->> 'erasure'
        -- The subject's hash shows that an ancestor is selected.
        else {schema}.link_mark(w)
      end as mark
    from scanned j, lateral ({step_of_child(child => j.id)}) l
    where j.event_seq is null and not is_whole_tenant and coalesce(j.tenant = w ->> 'tenant', true)

    union

    select k.parent_id, l.parent_id, l.selection ->> 'erasure'
    from lineage k, lateral ({step_of_child(child => k.parent_id)}) l
  ),

  -- The ancestors that still exist. `chosen` selects a job whose event has expired if it
  -- `has_result`. That is false here, because such an ancestor may be another customer's, and must
  -- not select its descendants.
  ancestors as (
    select a.*, false as has_result
    from (select distinct k.parent_id as id from lineage k) p,
      lateral (
        select j.id, j.event_seq, j.event_occurred_at, j.tenant, j.subscription_id, j.key,
          j.arguments
        from {schema}.job j
        where j.id = p.id
        union all
        select j.id, j.event_seq, j.event_occurred_at, j.tenant, j.subscription_id, j.key,
          j.arguments
        from {schema}.job_history j
        where j.id = p.id
        limit 1) a
  ),

  -- The jobs and ancestors that are selected for their own sake.
  chosen as materialized (
    select j.id, j.is_ancestor
    from (
      select id, event_seq, event_occurred_at, tenant, subscription_id, key, arguments, has_result,
        false as is_ancestor
      from scanned
      union all
      select *, true from ancestors) j
    where case
      -- Deleting a tenant also selects the jobs that send its alerts.
      when j.subscription_id in (select id from {schema}.subscription where name = 'webhook.alert')
        then is_whole_tenant
          and (w -> 'delete')::boolean
          and (j.arguments ->> 'about' = any(deleted_names)
            or j.arguments #>> '{details,tenant}' = w ->> 'tenant')

      -- The job is another tenant's, or its event is too new.
      when j.tenant <> w ->> 'tenant'
        or j.event_seq > (w -> 'last_seq')::bigint and {schema}.is_too_new(w, j.event_seq,
          (select e.headers from {schema}.event_at(j.event_seq, j.event_occurred_at) e))
        then false

      -- The job's own columns decide, for a whole tenant and for an enqueued job.
      when is_whole_tenant or j.event_seq is null
        then {schema}.is_selected(w, j.tenant, null, j.key, j.arguments, null)

      -- The job's event decides. If that has expired, the job could be anybody's in its tenant, so
      -- it is selected if it has a result.
      else coalesce(
        (select {schema}.is_selected(w, e.tenant, e.subject, e.key, e.data, e.headers) is true
         from {schema}.event e
         where e.seq = j.event_seq and e.occurred_at = j.event_occurred_at),
        j.has_result)
    end
  ),

  -- The children of the chosen or marked parents, and all their descendants.
  descendants as (
    select k.id from lineage k
    where k.parent_id in (select c.id from chosen c where c.is_ancestor)
      or k.mark = {schema}.link_mark(w)
    union
    select k.id from descendants d join lineage k on k.parent_id = d.id
  )

  -- With fewer than 2,000 jobs this is the last chunk, and `having` makes `last` null. Of the
  -- descendants, only those in the chunk are returned.
  select
    (select max(id) from scanned having count(*) = 2000),
    array(
      select c.id from chosen c where not c.is_ancestor
      union
      (select d.id from descendants d intersect select j.id from scanned j))
  into last, ids;
end
$$;
