-- Reads the next entries of a job's log.
--
-- Parameters:
--   :job_id  bigint
--   :after   integer  the number of the last entry that the reader has
--
-- Index: an_entry_is_numbered_once. No row: there are no further entries.
{log_page(job_id => :job_id, after => :after)}
