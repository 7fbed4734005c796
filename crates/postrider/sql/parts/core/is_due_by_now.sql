-- Decides whether a row of a shared lane is due. A fan-out may begin after the claim and commit
-- before the claim reads. Its jobs must not count as delayed, or all their keys would be set apart.
--
-- Takes:
--   {row}  the alias of a row of `job`
--   {at}   the claim's time, which is that of its transaction's start
--
-- Gives a condition.
{row}.due_at <= {at} + (clock_timestamp() - now())
