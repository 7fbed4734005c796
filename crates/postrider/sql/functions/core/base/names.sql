-- Helpers for the names of subscriptions, kinds, types and partitions.

-- Returns the name that a subscription or job kind has now. Any other name is returned as it is.
-- `former_names is not null` lets the planner use the partial index `subscription_renamed`.
create or replace function {schema}.current_name(name text) returns text
  language sql stable as $$
  select coalesce(
    (select s.name collate "default"
     from {schema}.subscription s
     where s.former_names is not null and s.deleted_at is null
       and current_name.name = any(s.former_names)),
    name)
$$;

-- Makes a valid subject, key or tenant of any text, for writers that must not fail: watches,
-- timers, adopted outboxes and incoming webhooks. A text that is empty, too long or has control
-- characters becomes a cleaned prefix plus a hash, so that distinct values stay distinct.
--
-- The prefix has `bytes_max / 5` characters of up to four bytes, which leaves room for the hash.
create or replace function {schema}.watch_fit(text text, bytes_max integer) returns text
  language sql immutable as $$
  select case
    when text ~ '^[^\u0001-\u001f\u007f-\u009f]+$' and octet_length(text) <= bytes_max then text
    else left(regexp_replace(text, '[\u0001-\u001f\u007f-\u009f]', ' ', 'g'), bytes_max / 5)
      || '~' || left(encode(sha256(convert_to(text, 'UTF8')), 'hex'), 32)
  end
$$;

-- Lists the daily partitions of `parent` with their days, oldest first.
create or replace function {schema}.partitions_of(parent text)
  returns table (name text, day date) language sql stable
  set search_path = pg_catalog, pg_temp as $$
  select c.relname::text, to_date(right(c.relname, 8), 'YYYYMMDD')
  from pg_inherits i
  join pg_class c on c.oid = i.inhrelid
  where i.inhparent = to_regclass(format('%s.%I', {schema_literal}, parent))
    and c.relname ~ '_[0-9]{8}$'
  order by 2
$$;
