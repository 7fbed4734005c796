-- The size limit of payloads, arguments and results: the setting `data_bytes_max`.
--
-- For JSON, the limit applies to PostgreSQL's text form, in which numbers are written out in full.
-- `1e131000` is stored in 16 bytes but takes 131,001 as text, and printing hundreds of such numbers
-- takes seconds. So cheaper checks first decide whether that text is safe to produce.

-- Returns whether JSON has at most 1,024 bytes as text. It then needs no further check, because
-- `data_bytes_max` is never lower. The tests of the stored size come first, so that only a small
-- value is printed. The planner inlines this function.
create or replace function {schema}.is_short(data jsonb) returns boolean
  language sql stable as $$
  select pg_column_size(data) <= 1536 and pg_column_compression(data) is null
    and octet_length(data::text) <= 1024
$$;

-- Returns the size of JSON as text, and whether exponents expand it to over 32 times its stored
-- size. Where printing could take long, it first estimates the size by counting the digits of the
-- numbers. If that estimate is clearly too large, it is returned as `bytes`, and nothing is
-- printed.
create or replace function {schema}.json_size(data jsonb, out bytes bigint, out is_expanded boolean)
  language plpgsql stable as $$
declare
  -- A value from a table may be compressed; deleting an empty path decompresses it.
  stored bigint := pg_column_size(
    case when jsonb_typeof(data) in ('object', 'array') then data #- '{}' else data end);
begin
  -- Whether to count digits before printing depends on the stored size:
  --
  --   over 64 KiB     Always. There is room for thousands of tiny numbers, of 16,383 digits each.
  --   4 to 64 KiB     If there is a huge number. There is room for hundreds of them.
  --   1.5 to 4 KiB    Never. There is room for too few numbers to make printing slow.
  --   up to 1.5 KiB   If there is a huge number. A value this small gets here only after it has
  --                   failed `is_short`, so its text may be far longer.
  if stored > 65536
    or stored not between 1537 and 4096 and data @? 'strict $.** ? (@.abs() >= 1e1024)'
  then
    -- Adds up the digits of the very large and very small numbers. `scale` counts those after the
    -- decimal point. Those before it come from the numeric's binary form, whose bytes 2 and 3 have
    -- the number of four-digit groups, minus one. For a number below 1 that value is negative (byte
    -- 2 is 128 or more), and one digit is counted.
    select sum(scale(number::numeric) + case
        when get_byte(encoded, 2) < 128
          then 4 * (256 * get_byte(encoded, 2) + get_byte(encoded, 3) + 1)
        else 1
      end)
    into bytes
    from jsonb_path_query(data, 'strict $.** ? (@.abs() >= 1e32 || @.abs() < 1e-32)') number
    cross join numeric_send(number::numeric) encoded;
  end if;

  is_expanded := coalesce(bytes > 32 * stored, false);

  -- Measures the text, unless the estimate leaves no doubt: it shows an expansion, or is over twice
  -- the limit. `bytes` is still null if there is no estimate.
  if not is_expanded
    and (bytes is null or bytes <= (select 2 * s.data_bytes_max from {schema}.setting s))
  then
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

-- Validates an event whose payload may have up to `bytes_max` bytes, even if that is more than
-- `data_bytes_max`. Incoming webhooks and `record_copy` have such limits.
create or replace function {schema}.check_large_event(
  subject text, data jsonb, key text, tenant text, headers jsonb, body bytea, content_type text,
  bytes_max integer, batch_position integer)
  returns void language plpgsql as $$
declare
  bytes bigint := octet_length(body);
  is_expanded boolean;
begin
  -- Lets `checked_data` check everything except the type and the payload's size. So it gets null
  -- for the type, and an empty `data` or `body` in place of the real one.
  perform {schema}.checked_data(
    null, subject,
    case when body is null then '{}' else coalesce(data, '{}') end,
    key, tenant, headers,
    case when body is not null then bytea '' end,
    content_type, batch_position);

  if body is null and not {schema}.is_short(data) then
    select z.bytes, z.is_expanded into bytes, is_expanded from {schema}.json_size(data) z;
  end if;

  -- For expanded JSON, `check_json` raises the usual error. Any other payload is refused only if it
  -- exceeds both limits.
  if is_expanded then
    perform {schema}.check_json('data', data, batch_position);
  elsif bytes > bytes_max and bytes > (select s.data_bytes_max from {schema}.setting s) then
    perform {schema}.refuse('PR003', 'data',
      format('data: is %s bytes long; the limit is %s', bytes, bytes_max), null, batch_position);
  end if;
end
$$;
