-- Reads what a relay needs when it starts: `newest`, the newest seq that was drawn, and `numbers`,
-- the saved checkpoint of the watermark, in the form that the part `watermark_of` describes.
--
-- An unused sequence reports its first number as `last_value`, although none was drawn. Its
-- `is_called` is then false.
--
-- Always one row.
select last_value - (not is_called)::integer as newest, {schema}.relay_checkpoint() as numbers
from {schema}.event_seq
