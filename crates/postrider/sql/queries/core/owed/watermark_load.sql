-- For a starting relay: the newest sequence number and the saved checkpoint.
--
-- Always one row.
select last_value - (not is_called)::integer as newest, {schema}.relay_checkpoint() as numbers
from {schema}.event_seq
