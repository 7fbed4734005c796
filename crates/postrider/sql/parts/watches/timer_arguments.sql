-- What a timer is declared with.
--
-- Parameters:
--   :kind              text
--   :table             text
--   :column            text
--   :before_us         bigint   or null
--   :after_us          bigint   or null
--   :key               text     a template over the columns, or null
--   :tenant            text     a template
--   :time_zone         text
--   :include_past      boolean
--   :expires_after_us  bigint   zero for never
--
-- Gives the arguments of the functions `set_timer` and `timer_preview`.
:kind, :table::text::regclass, :column, :before_us * interval '1 microsecond',
:after_us * interval '1 microsecond', :key, :tenant, :time_zone, :include_past,
expires_after => :expires_after_us * interval '1 microsecond'
