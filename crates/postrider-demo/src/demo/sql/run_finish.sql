-- Sets the run's end time, unless it is already set.
update postrider_demo_shop.run set finished_at = clock_timestamp() where finished_at is null
