-- Finds the owed events that a fan-out could overtake: those that it has not locked, although they
-- come before one that it has. Either another relay has locked them, or they committed late and lie
-- below the start of the fan-out's scan.
--
-- Takes:
--   {seqs}        the locked events
--   {below}       the last of them, or the first if there is no gap between them
--   {checkpoint}  the relay's checkpoint, as the part `watermark_of` takes it
--
-- Gives a query for `(seq, occurred_at)`. Index: owed_pkey from the watermark.
select o.seq, o.occurred_at
from {schema}.owed o
where o.seq > ({watermark_of(checkpoint => {checkpoint})})
  and o.seq < {below}
  and (o.seq in (select unnest({seqs}))) is false
