-- One row with the end of the WAL, then whole transactions: the position and either a commit's time
-- or a changed row. Rows of other schemas never leave the server, and events are cut off after
-- their key unless the payload names the item.
set local quote_all_identifiers = off;
set local statement_timeout = '2min';
select pg_current_wal_flush_lsn() - '0/0';
select c.lsn - '0/0',
  case when starts_with(c.data, 'COMMIT') then
    (extract(epoch from substring(c.data from '[(]at (.*)[)]')::timestamptz) * 1000000)::bigint end,
  case when not {payloads} and starts_with(c.data, p.prefix || 'event_')
    then split_part(substr(c.data, length(p.prefix) + 1, 6000), ' data[jsonb]:', 1)
    else substr(c.data, length(p.prefix) + 1) end,
  c.ordinality >= 20000 as is_at_limit
from (select 'table ' || quote_ident({schema_name}) || '.' as prefix) p,
  pg_logical_slot_peek_changes({slot}, null, 20000, 'include-timestamp', 'on', 'skip-empty-xacts', 'on')
    with ordinality c
where starts_with(c.data, 'COMMIT')
  or starts_with(c.data, p.prefix)
    and substr(c.data, length(p.prefix) + 1, 12) ~ '^(event|owed|fanout|job|lease|lane:|subscription)'
order by c.ordinality;
