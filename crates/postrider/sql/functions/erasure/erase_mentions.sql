-- Searches the text of every table for *mentions* of an erased customer. It finds what no selection
-- can, such as an address in somebody else's event, and changes nothing. The entry point is
-- `erasure_mentions`, which is called once a dry run has found nothing left to erase.
--
-- The parameter `w` is the selection, which `erase_selection.sql` describes.
-- `w ?| '{subject,payload}'` is false if it selects a whole tenant.

-- Returns a regular expression for the selection's names as whole words, or null if it has none. A
-- name is the subject, the payload's value if it has only one, or a tenant that is deleted. Numbers
-- and names under four characters are left out, because they would be found everywhere.
create or replace function {schema}.mention_pattern(w jsonb) returns text
  language sql immutable as $$
  with payload_value as (
    select v #>> '{}' as name
    from jsonb_path_query(w -> 'payload',
      'strict $.** ? (@.type() != "object" && @.type() != "array")') v
  ),

  names as (
    select w ->> 'subject' as name
    union all
    select min(name) from payload_value having count(*) = 1
    union all
    select w ->> 'tenant' where (w -> 'delete')::boolean and not w ?| '{subject,payload}'
  )

  -- One alternative for each spelling of each name: a character that cannot be part of a word, the
  -- name, and a lookahead for the word's end. If a name is an email address, case is ignored.
  select case when bool_or(k.is_address) then '(?i)' else '' end || string_agg(
    -- A word also begins after the `\n` of a JSON string, and after an escaped byte.
    format('(?:^|[^[:alnum:]%1$s]|\\[nrt]|\\[0-7]{3})%2$s(?![[:alnum:]%1$s]%3$s)',
      -- %1: the characters that continue a word, besides letters and digits. `acme-2` is not
      -- `acme`. An address has none, so that it is found within a file's name too.
      case when not k.is_address then '_-' end,
      -- %2: the name, with its special characters escaped.
      regexp_replace(spelling, '[][\\^$.|?*+(){}]', '\\\&', 'g'),
      -- %3: a slash continues a tenant's name too, because `acme/eu` is not the tenant `acme`.
      case when not w ?| '{subject,payload}' then '|/[[:alnum:]]' end),
    '|')
  from names,
    lateral (select name like '%@%') k(is_address),
    -- The name as it is spelled in text, in JSON and in a `bytea`.
    lateral (
      select name
      union
      select substring(to_json(name)::text from '^"(.*)"$')
      union
      select encode(convert_to(name, 'UTF8'), 'escape')) f(spelling)
  where length(name) >= 4 and name !~ '^[-+.0-9]+$'
$$;

-- Returns the query for up to ten mentions in the table `source`, or null if it has no column to
-- search. `name` is the table's name, and `key` the column by which it is read in chunks, or null.
-- The query has these parameters:
--
--   $1      the pattern
--   $2      the tenant, or null for all
--   $3, $4  the bounds of the chunk: $3 < key <= $4
--   $5      whether the whole tenant is selected, in which case rows without a tenant count too
create or replace function {schema}.mentions_sql(
  source regclass, name text, key text, deletes boolean)
  returns text language sql stable as $$
  select format(
    -- The placeholders are, in order: the table's name, the row's key, the table, the columns to
    -- search, and two conditions on the row `t`. A mention reads `TABLE KEY: COLUMN`.
    'select array(select concat(%L, '' '' || %s, '': '', c.name) from %s t '
      'cross join lateral (values %s) c(name, value) where %s and %s and c.value ~ $1 limit 10)',
    name,
    coalesce('t.' || key, 'null'),
    source,

    -- Each column to search, as its name and its text. The catalog's row `a` is that column.
    string_agg(
      format(
        case
          when a.atttypid = 'bytea'::regtype then '(%L, encode(t.%1$I, ''escape''))'
          when (name, a.attname) = ('job_step', 'selection')
            then '(%L, t.selection ->> ''filter'')'
          -- A wait stores a copy of the event that it has received. Unless the erasure deletes, it
          -- leaves an event's subject, key, tenant and type, so these are not searched there.
          when name = 'job_step' and not deletes
            then '(%L, coalesce(%s.copied_event(t) - ''{subject,key,tenant,type}''::text[], '
              't.output)::text)'
          else '(%L, t.%1$I::text collate "default")'
        end,
        a.attname, {schema_literal}),
      ', '),

    -- The rows of the chunk.
    coalesce('t.' || key || ' > $3 and t.' || key || ' <= $4', 'true'),

    -- The rows that may be the tenant's. A row of another tenant is no mention, whatever it names.
    -- `coalesce(..., true)` lets a row count if its tenant is unknown, or $2 is null.
    case
      -- These rows have the tenant of their job. They count if the job is gone, or $2 is null.
      when name in ('job_attempt', 'log_entry') then format('coalesce(coalesce(
        (select j.tenant from %1$s.job j where j.id = t.job_id),
        (select h.tenant from %1$s.job_history h where h.id = t.job_id limit 1)) = $2, true)',
        {schema_literal})
      -- Only children have a `place`. `job_id > 0` is the predicate of `group_member_of_job`.
      when name = 'group_member' then format('t.job_id > 0 and t.place is not null and coalesce(
        (select g.tenant = $2 or $5 and g.tenant = '''' from %s.job_group g
          where g.id = t.group_id), true)', {schema_literal})
      -- A step counts by its own tenant, or by that of the event that it has received.
      when name = 'job_step' then format('($2 is null or $5 and t.tenant = ''''
        or $2 in (t.tenant, %s.copied_event(t) ->> ''tenant''))', {schema_literal})
      -- An entry about a key, `subscription/NAME/TENANT/KEY`, may be another tenant's. Such entries
      -- are left out, because `erasure_rules` finds those of this tenant.
      when name = 'audit' then 't.target not like ''subscription/%/%/%'''
      when name = 'routing_history' then 'coalesce(t.settings ->> ''tenant'' = $2, true)'
      -- A row that could not be read has neither subject nor tenant, so it always counts.
      when name = 'adoption_row' then '(t.subject is null or coalesce(t.tenant = $2, true))'
      -- The tenant's rows, and with $5 those without a tenant. If $2 is null, all rows count.
      when exists (select from pg_attribute n where n.attrelid = source and n.attname = 'tenant')
        then 'coalesce(t.tenant in ($2, case when $5 then '''' else $2 end), true)'
      else 'true'
    end)
  from pg_attribute a
  join pg_type y on y.oid = a.atttypid
  where a.attrelid = source and a.attnum > 0 and not a.attisdropped
    and (
      -- The columns that may quote a payload are always searched.
      a.attname in ('data', 'body', 'headers', 'arguments', 'output', 'error', 'last_error',
        'report', 'held_reason', 'filter_error', 'problem')
      or (name, a.attname) in (('adoption_row', 'source'), ('job_step', 'selection'))

      -- An erasure that deletes searches all other text too. It skips the columns that contain
      -- Postrider's own words, which a tenant may happen to be called.
      or deletes
        and (y.typcategory = 'S' or y.typname in ('jsonb', 'jsonpath', '_text'))
        and a.attname not in ('action', 'backoff', 'cancel_event', 'catch_up', 'cause', 'counts',
          'discard_event', 'end_reason', 'file', 'format', 'glob', 'globs', 'declared_globs',
          'include', 'lane_by', 'lane_on_failure', 'level', 'outcome', 'phase', 'queue',
          'login_secrets', 'oauth_client_auth', 'result', 'role', 'schema_check', 'schema_name',
          'scope', 'section', 'sink', 'source', 'type', 'via')
        and not (name = 'job_step' and a.attname in ('kind', 'outline', 'differences', 'hold'))
        and name not in ('awaited_type', 'migration', 'queue', 'source_outcome'))
  -- Without a column to search, this gives no row, and the function returns null.
  having count(*) > 0
$$;

-- Searches on from `place`, which is the number of a table and the last id read in it, and at first
-- `{1,0}`. A small table is searched whole. In a large one, the call returns after 2,000 rows, and
-- the caller passes `place` back. `place` is null at the end, and once there are `mentions`.
create or replace function {schema}.erasure_mentions(
  tenant text, subject text, payload jsonb, deletes boolean, all_tenants boolean,
  inout place bigint[], out mentions text[])
  language plpgsql stable security definer set search_path = pg_catalog, pg_temp set jit = off as $$
declare
  w jsonb := {schema}.checked_selection(tenant, subject, payload, deletes, all_tenants);
  pattern text := {schema}.mention_pattern(w);
  source record;
  last bigint;
begin
  mentions := '{}';

  -- The tables from `place` on, in the order of their names. Only a large one has a `key`.
  for source in
    select *
    from (
      select row_number() over (order by c.relname) as number, c.oid::regclass as id, k.key,
        {schema}.mentions_sql(c.oid, c.relname, k.key, deletes) as query
      from pg_class c,
        lateral (
          select case
            when c.relname = 'event' then 'seq'
            when c.relname in ('job_attempt', 'job_step', 'group_member', 'log_entry') then 'job_id'
            when c.relname in ('job', 'job_history', 'adoption_row', 'audit', 'endpoint',
              'job_group', 'schedule') then 'id'
          end) k(key)
      where c.relnamespace = {schema_literal}::regnamespace
        and c.relkind in ('r', 'p')
        and not c.relispartition
        -- The copies that maintenance is making contain nothing that their originals do not.
        and c.relname !~ '_[0-9]{8}'
    ) t
    where t.number >= place[1] and t.query is not null and pattern is not null
    order by t.number
  loop
    if source.number > place[1] then
      place := array[source.number, 0];
    end if;

    -- The chunk ends at the 2,000th row. `last` is null if fewer rows are left.
    if source.key is not null then
      execute format('select %1$I from %2$s where %1$I > $1 order by 1 offset 1999 limit 1',
        source.key, source.id)
        into last using place[2];
    end if;

    -- `mentions_sql` lists the five parameters.
    execute source.query into mentions
      using pattern, w ->> 'tenant', place[2], coalesce(last, 9223372036854775807),
        not w ?| '{subject,payload}';

    if mentions = '{}' and last is not null then
      place[2] := last;
      return;
    end if;
    exit when mentions <> '{}';
  end loop;

  place := null;
end
$$;
