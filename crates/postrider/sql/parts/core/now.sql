-- The transaction's time on Postrider's clock, which only tests move away from the database's.
--
-- Gives a timestamptz.
(now() + :clock_shift * interval '1 microsecond')
