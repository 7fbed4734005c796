-- Disables the session's timeouts. Returns the statement that restores them.
with before as materialized (
  select s.name, current_setting(s.name) as value from pg_settings s
  where s.name in ('statement_timeout', 'lock_timeout', 'transaction_timeout')
), lifted as materialized (
  select set_config(b.name, '0', false) from before b where b.value is not null
)
select string_agg(format('set %s = %L', b.name, b.value), '; ')
from before b cross join (select count(*) from lifted) l
