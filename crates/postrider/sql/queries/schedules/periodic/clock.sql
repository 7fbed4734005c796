-- The current time on Postrider's clock.
--
-- Always one row.
select clock_timestamp() + :clock_shift * interval '1 microsecond' as now
