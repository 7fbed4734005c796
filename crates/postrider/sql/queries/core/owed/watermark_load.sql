-- Reads what a relay needs when it starts: `newest`, the newest seq that was drawn, and `numbers`,
-- the saved checkpoint of the watermark. `watermark_probe` explains `is_called`.
--
-- Always one row.
select last_value - (not is_called)::integer as newest, {schema}.relay_checkpoint() as numbers
from {schema}.event_seq
