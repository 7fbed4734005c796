-- Finds the owed events before a fan-out's last that it has not locked. Another relay has locked
-- them, or they committed late and lie below the bound of its scan.
--
-- Takes:
--   {seqs}        the locked events
--   {below}       the last of them, or the first if there is no gap between them
--   {checkpoint}  what the part `watermark_of` takes
--
-- Gives a query for `(seq, occurred_at)`. Index: owed_pkey from the watermark.
select o.seq, o.occurred_at
from {schema}.owed o
where o.seq > ({watermark_of(checkpoint => {checkpoint})}) and o.seq < {below}
  and (o.seq in (select unnest({seqs}))) is false
