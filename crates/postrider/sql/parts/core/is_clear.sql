-- Decides whether the owner of a stream knows every running job of it, and so may start further
-- ones.
--
-- Takes:
--   {stream}  the alias of a row of `stream`
--
-- Gives a condition.
({stream}.cleared_on = {this_server}) is true
