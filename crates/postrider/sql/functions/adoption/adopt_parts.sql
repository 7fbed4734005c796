-- Tells the user what adopting an outbox table does with each of its *parts*: its columns,
-- constraints, partition keys and policies. The application's *old relay*, which has sent the rows
-- so far, may have relied on any of them, and nothing should be lost unnoticed. `postrider adopt`
-- checks this list before it applies an adoption, and again before it finishes one.
--
-- Each part has a `fate`, which is a text for the user. It may also have `stops`, the command that
-- is refused until the user accepts that fate. That is 'apply' if events would be wrong from the
-- start. It is 'finish' if the part's meaning is lost once the adoption is finished, when new rows
-- are deleted as they commit and the old relay is gone.
--
-- A `mapping` says which columns make up an event, and which rows are forwarded; see
-- `adopt_mapping.sql`.

-- Lists a table's columns. `fields` are those of the event that a column goes into, and it
-- `selects` if it helps to decide which rows are forwarded. `meaning` is guessed from its name:
--
--   status       the row's state in the old relay
--   mark         that the row is not to be sent
--   schedule     when it is to be sent
--   expiry       until when it may be sent
--   sent         that it was sent
--   bookkeeping  anything else that only the old relay needs
--   request      that it is a response in MassTransit
create or replace function {schema}.adopt_columns(relation regclass, mapping jsonb)
  returns table (number smallint, name text, fields text[], selects boolean, meaning text)
  language sql stable as $$
  select a.attnum, a.attname::text,

    -- fields
    array(
      select replace(replace(f.key, 'header:', 'header '), 'bytes', 'payload')
      from jsonb_each_text(mapping - '{unsent,only,request_id,destination}'::text[]) f
      where strpos(f.value, '{' || a.attname || '}') > 0 or (f.key, f.value) = ('order', a.attname)
      order by 1),

    -- selects: `only`, `request_id`, `destination` or `unsent` names the column
    split_part(mapping ->> 'only', '=', 1) is not distinct from a.attname
      or '{' || a.attname || '}'
        in (coalesce(mapping ->> 'request_id', ''), coalesce(mapping ->> 'destination', ''))
      or strpos(mapping ->> 'unsent', '"' || a.attname || '"') > 0
      or a.attname = any(regexp_split_to_array(lower(mapping ->> 'unsent'), '\W+')),

    -- meaning
    case
      when loose_name ~ '^(outbox|delivery)?(status|state)$' then 'status'

      when loose_name ~ '^(is)?(cancell?ed|deleted|discarded|skipped|dead(lettered)?|abandoned|'
          'failed)(at|on)?$'
        then 'mark'

      when loose_name ~ '^(notbefore|(scheduled|available|deliver|send|publish|run|execute|visible)'
          '(at|after|for))$'
        then 'schedule'

      when loose_name ~ '^(deliverby|expirationtime|expir(es|y)(at)?)$' then 'expiry'

      when loose_name ~ '^(is)?(sent|published|processed|dispatched|delivered|completion)'
          '(at|on|onutc|date)?$'
        then 'sent'

      when loose_name ~ '^(last|next|num|completion)?(attempt|retr[yi]|tries|error|resubmission)|'
          '^(lock|claim|lease)'
        or loose_name ~ '^(created|inserted|updated|modified)(at|on)$'
        or a.attidentity <> ''
        or pg_get_serial_sequence(relation::text, a.attname) is not null
        or mapping ->> 'layout' = 'wolverine' and loose_name in ('ownerid', 'timestamp')
        or mapping ->> 'layout' = 'masstransit'
          and loose_name
            ~ '^(inbox.*|outboxid|properties|initiatorid|(source|response|fault)address)$'
        then 'bookkeeping'

      when mapping ->> 'layout' = 'masstransit' and loose_name = 'requestid' then 'request'
    end
  from pg_attribute a, replace(lower(a.attname), '_', '') loose_name
  where a.attrelid = relation and a.attnum > 0 and not a.attisdropped
$$;

-- Lists the parts of a table, judging only by the catalog.
create or replace function {schema}.adopt_parts(relation regclass, mapping jsonb)
  returns table (kind text, name text, fate text, stops text) language sql stable as $$
  with table_column as materialized (select * from {schema}.adopt_columns(relation, mapping))

  -- A column that the mapping does not use stops `finish` if its meaning is unknown (null) or
  -- 'request'. With any other meaning, only the old relay needed it.
  (select 'column', c.name,
    case
      when c.fields <> '{}' then 'gives the ' || array_to_string(c.fields, ', ')
      when c.meaning = 'request' and c.selects then 'marks responses, which stay with the old relay'
      when c.meaning = 'request'
        then 'marks responses, which would be deleted; adopt the table again to keep them'
      when c.selects then 'selects the rows'
      when c.meaning in ('schedule', 'expiry')
        then 'is ignored: events are sent at once and do not expire'
      when c.meaning is not null then 'is the old relay''s own, and is not sent'
      else 'reaches no recipient; map it, for example with --header'
    end,
    case when c.fields = '{}' and not c.selects and coalesce(c.meaning, 'request') = 'request'
      then 'finish' end
  from table_column c
  order by c.number)

  union all

  -- A unique index keeps the application from inserting a message twice, but only while the first
  -- row stays. So it stops `finish`, except in two cases:
  --
  -- - It covers the event's id, by which Postrider then recognizes a repeat. That does not count if
  --   the id also depends on the row's time, unless the index is the primary key.
  -- - It covers a generated value, and so has never prevented a repeat.
  (select 'constraint', (select x.relname::text from pg_class x where x.oid = i.indexrelid),
    case
      when covers.is_id and covers.has_time and not covers.is_generated
        then 'covers the event''s id, which depends on the row''s time unless it is a UUID; '
          || 'to prevent repeats once rows are deleted, add --time '''''
      when covers.is_id
        then 'covers the event''s id; once rows are deleted, '
          'the idempotency window prevents repeats'
      when covers.is_generated then 'covers a generated value, and prevents no repeats'
      else 'is unique, and prevents repeats only while rows stay; make its column the --id, '
        'with --time '''''
    end,
    case when not (covers.is_id and (i.indisprimary or not covers.has_time) or covers.is_generated)
      then 'finish' end
  from pg_index i,
    lateral (
      select
        -- The index has every column of the event's id.
        coalesce(bool_and(c.number = any(i.indkey)) filter (where 'id' = any(c.fields)), false)
          as is_id,
        -- The index has a serial or identity column.
        coalesce(
          bool_or(c.number = any(i.indkey)
            and pg_get_serial_sequence(relation::text, c.name) is not null),
          false) as is_generated,
        -- The event's id depends on the row's time too: a time is mapped, and the index has no UUID
        -- column.
        bool_or('time' = any(c.fields)) and not exists (
          select from pg_attribute a
          where a.attrelid = relation and a.attnum = any(i.indkey)
            and a.atttypid = 'uuid'::regtype) as has_time
      from table_column c
    ) covers
  where i.indrelid in (select relation union select t.relid from pg_partition_tree(relation) t)
    and (i.indisunique or i.indisexclusion)
    -- A partition's copy of its parent's index is left out.
    and not exists (select from pg_inherits h where h.inhrelid = i.indexrelid)
  order by 2)

  union all

  -- Checks, and foreign keys in both directions.
  (select 'constraint', k.conname::text,
    case when k.confrelid = relation then 'refers to the rows, so `finish` cannot delete them'
      else 'still applies to writers' end,
    null
  from pg_constraint k
  where k.conparentid = 0
    and (k.conrelid = relation and k.contype in ('c', 'f') or k.confrelid = relation)
  order by 2)

  union all

  -- A row that `moves` to another partition fires the insert trigger again, and would be sent
  -- twice. So a partition key stops `apply` if the old relay seems to change it: it goes into no
  -- field, and it selects rows or is named like a state. That is harmless if the mapping's `only`
  -- tests it.
  (select distinct 'partition key', c.name,
    case when m.moves
      then format('changes when a row is sent. A row that moves to another partition counts as '
        'inserted, and would be sent again; select new rows with --only %s=VALUE', c.name)
      else 'must not change: a row that moves to another partition counts as inserted' end,
    case when m.moves then 'apply' end
  from pg_partition_tree(relation) t
  join table_column c
    on c.name = any(regexp_split_to_array(pg_get_partkeydef(t.relid), '\W+'))
      or strpos(pg_get_partkeydef(t.relid), '"' || c.name || '"') > 0
  cross join lateral (
    select split_part(mapping ->> 'only', '=', 1) is distinct from c.name
      and c.fields = '{}'
      and (c.selects or c.meaning in ('status', 'mark', 'sent')) is true) m(moves))

  union all

  (select 'policy', p.polname::text,
    case when t.relforcerowsecurity and t.relrowsecurity
      then 'is forced, so it may keep `finish` from deleting rows; every insert is forwarded'
      else 'does not restrict which rows are forwarded' end,
    case when t.relforcerowsecurity and t.relrowsecurity then 'finish' end
  from pg_policy p
  join pg_class t on t.oid = p.polrelid
  where p.polrelid = relation
  order by 2)

  union all

  select 'layout', 'wolverine',
    'has no rows for local queues, or for endpoints that are not durable', null
  where mapping ->> 'layout' = 'wolverine'
$$;

-- Lists the columns whose values would be misread, judging by the `unsent` rows and a `sample` of
-- all. Both are queries from `adopt_rows_sql` with a limit.
create or replace function {schema}.adopt_misreads(
  relation regclass, mapping jsonb, unsent text, sample text)
  returns table (name text, fate text) language plpgsql as $$
declare
  doubt record;
  example text;
begin
  -- Each `doubt` pairs a column with one check from the list below. A check has the meaning of the
  -- columns to which it applies, the query for the rows to search, a condition on the column's text
  -- `v`, and the fate if a row meets it. In a condition, $2 is true if the event keeps the order
  -- that the payload's keys have in the table, which it does with `verbatim` or a `jsonb` column.
  for doubt in
    select c.name, d.*
    from {schema}.adopt_columns(relation, mapping) c
    join (values
      ('status', unsent,
        $if$v !~* '^(new|pending|created|ready|open|unsent|unpublished|queued|waiting|retry.*|0)$'$if$,
        'is %L in rows that would be sent; exclude them with --unsent'),

      ('mark', unsent,
        $if$v not in ('f', '0')$if$,
        'is %L in rows that would be sent; exclude them with --unsent'),

      -- A time in the future, as a Unix time or as a timestamp.
      ('schedule', sample,
        $if$case when v ~ '^\d{10}' then left(v, 10)::bigint > extract(epoch from now())
        else v ~ '^\d{4}-' and v > now()::text end$if$,
        'is %L in a row, which would be sent at once'),

      ('expiry', sample, 'true', 'is %L in a row, but events do not expire'),

      ('payload', sample,
        $if$v ~ '^[0-9]{4,10}$' and v in (select oid::text from pg_largeobject_metadata)$if$,
        'holds the numbers of large objects, such as %s, and not their contents; '
        'store the text itself'),

      -- Serializers in .NET and Java expect such a key to come first.
      ('payload', sample,
        $if$not $2 and v ~ '\{\s*"(\$type|\$id|@type|@class)"'$if$,
        'has JSON whose readers may depend on the order of its keys, which changes; '
        'keep it with --verbatim')
    ) d(meaning, rows, condition, fate)
      on case d.meaning
        when 'payload' then 'payload' = any(c.fields)
        -- The other doubts concern only columns that the mapping does not use.
        else d.meaning = c.meaning and c.fields = '{}' and not c.selects
          and (d.meaning <> 'status' or mapping ->> 'layout' = 'custom')
      end
    order by c.number
  loop
    -- Looks for one value that meets the condition. $1 is the column's name.
    execute format(
        'select left(v, 40) from (%s) u, concat(u.source ->> $1) v where v <> '''' and %s limit 1',
        doubt.rows, doubt.condition)
      into example
      using doubt.name,
        mapping ? 'verbatim' or ({schema}.watch_type(relation, doubt.name)).id = 'jsonb'::regtype;

    if example is not null then
      return query select doubt.name, format(doubt.fate, example);
    end if;
  end loop;
end
$$;

-- Returns the parts of a table as `adopt_begin` would treat them, as an array of objects. A column
-- whose values would be misread gets that fate instead, and stops 'apply'.
create or replace function {schema}.adopt_plan_parts(relation regclass, given jsonb) returns jsonb
  language plpgsql set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO'
  set bytea_output = 'hex' set row_security = off as $$
declare
  a {schema}.adoption := {schema}.adopt_row(relation, given);
  -- Existing rows are copied only in the phase 'copying'. In any other, this query has no rows.
  unsent text := {schema}.adopt_rows_sql(relation, a.mapping,
    case a.phase when 'copying' then a.mapping ->> 'unsent' else 'false' end) || ' limit 10000';
  sample text := format('(%s) union all (%s limit 1000)', unsent,
    {schema}.adopt_rows_sql(relation, a.mapping, 'true'));
begin
  return (
    select jsonb_agg(
      jsonb_build_object(
        'kind', p.kind,
        'name', p.name,
        'fate', coalesce(m.fate, p.fate),
        'stops', case when m.fate is null then p.stops else 'apply' end)
      order by p.ordinality)
    from {schema}.adopt_parts(relation, a.mapping) with ordinality p
    left join {schema}.adopt_misreads(relation, a.mapping, unsent, sample) m
      on (p.kind, p.name) = ('column', m.name));
end
$$;
