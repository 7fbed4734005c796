-- Decides whether a row of a shared lane is due at this very moment, rather than at the start of
-- the claim's transaction. A fan-out may begin after the claim and commit before the claim reads.
-- Its jobs must not count as delayed, or the claim would move all their keys to lanes of their own.
--
-- Takes:
--   {row}  the alias of a row of `job`
--   {at}   the claim's time, which is that of its transaction's start
--
-- Gives a condition.
{row}.due_at <= {at} + (clock_timestamp() - now())
