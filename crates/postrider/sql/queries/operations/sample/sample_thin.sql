-- Keeps one sample per five minutes beyond two hours, and none beyond a week.
--
-- The table is small.
delete from {schema}.sample s
where s.at < clock_timestamp() + :clock_shift * interval '1 microsecond' - interval '7 days'
  or (s.at < clock_timestamp() + :clock_shift * interval '1 microsecond' - interval '2 hours'
    and s.at <> date_bin('5 minutes', s.at, 'epoch'))
