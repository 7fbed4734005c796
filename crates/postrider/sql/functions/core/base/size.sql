-- JSON size limits. The limit applies to PostgreSQL's text form, with numbers written out in full.
-- Preliminary checks decide whether that text is safe to produce.

-- Returns whether JSON is short enough to meet any limit. A small stored value may still be long as
-- text, so the text is measured after the cheap tests. The planner inlines this function.
create or replace function {schema}.is_short(data jsonb) returns boolean
  language sql stable as $$
  select pg_column_size(data) <= 1536 and pg_column_compression(data) is null
    and octet_length(data::text) <= 1024
$$;

-- Returns the text size of JSON, and whether exponents expand it to over 32 times its stored size:
-- `1e131000` is stored in 16 bytes but takes 131,001 as text. Printing hundreds of such numbers
-- takes seconds, so their digits are counted instead if the value could hold that many, or if it is
-- small but failed `is_short`. Tiny numbers have at most 16,383 digits, and matter only in values
-- that could hold thousands of them.
create or replace function {schema}.json_size(data jsonb, out bytes bigint, out is_expanded boolean)
  language plpgsql stable as $$
declare
  -- A value from a table may be compressed; deleting an empty path decompresses it.
  stored bigint := pg_column_size(
    case when jsonb_typeof(data) in ('object', 'array') then data #- '{}' else data end);
begin
  if stored > 65536
    or stored not between 1537 and 4096 and data @? 'strict $.** ? (@.abs() >= 1e1024)' then
    -- In a numeric's binary form, bytes three and four hold the number of four-digit groups before
    -- the decimal point, minus one.
    select sum(scale(n::numeric) + case when get_byte(b, 2) < 128
        then 4 * (256 * get_byte(b, 2) + get_byte(b, 3) + 1) else 1 end) into bytes
      from jsonb_path_query(data, 'strict $.** ? (@.abs() >= 1e32 || @.abs() < 1e-32)') n
      cross join numeric_send(n::numeric) b;
  end if;

  is_expanded := coalesce(bytes > 32 * stored, false);
  -- The count is approximate, but twice the limit leaves no doubt.
  if not is_expanded
    and (bytes is null or bytes <= (select 2 * s.data_bytes_max from {schema}.setting s)) then
    bytes := octet_length(data::text);
    is_expanded := bytes > 1024 and bytes > 32 * stored;
  end if;
end
$$;

-- Rejects JSON that exceeds the size limit.
create or replace function {schema}.check_json(field text, data jsonb, batch_position integer)
  returns void language plpgsql as $$
declare
  size record := {schema}.json_size(data);
begin
  perform {schema}.check_size(field, size.bytes, batch_position);
  if size.is_expanded then
    perform {schema}.refuse('PR003', field,
      format('%s: the exponents of its numbers make it %s bytes long', field, size.bytes),
      'Numbers are written out in full, so 1e5000 has 5001 digits. Send such numbers as strings.',
      batch_position);
  end if;
end
$$;

-- Rejects a size that exceeds `data_bytes_max`.
create or replace function {schema}.check_size(field text, bytes bigint, batch_position integer)
  returns void language plpgsql as $$
declare
  bytes_max integer;
begin
  select s.data_bytes_max into bytes_max from {schema}.setting s;
  if bytes > bytes_max then
    perform {schema}.refuse('PR003', field,
      format('%s: %s %s bytes long; the limit is %s', field,
        case field when 'arguments' then 'are' else 'is' end, bytes, bytes_max),
      'Store large content elsewhere and pass a reference, or raise the setting data_bytes_max.',
      batch_position);
  end if;
end
$$;

-- Validates an event whose payload has a limit of its own, above `data_bytes_max`.
create or replace function {schema}.check_large_event(
  subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text,
  bytes_max integer, batch_position integer)
  returns void language plpgsql as $$
declare
  bytes bigint := octet_length(body);
  is_expanded boolean;
begin
  -- An empty payload stands in for the real one.
  perform {schema}.checked_data(null, subject, case when body is null then '{}'
    else coalesce(data, '{}') end,
    key, tenant, headers, case when body is not null then bytea '' end, content_type,
    batch_position);

  if body is null and not {schema}.is_short(data) then
    select z.bytes, z.is_expanded into bytes, is_expanded from {schema}.json_size(data) z;
  end if;

  if is_expanded then
    perform {schema}.check_json('data', data, batch_position);
  elsif bytes > bytes_max and bytes > (select s.data_bytes_max from {schema}.setting s) then
    perform {schema}.refuse('PR003', 'data',
      format('data: is %s bytes long; the limit is %s', bytes, bytes_max), null, batch_position);
  end if;
end
$$;
