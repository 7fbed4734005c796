-- Runs the user's query for the list of a fleet, which may neither write nor last.
begin read only;
set local statement_timeout = '10s';
select * from (
{query}
) listed limit {limit};
commit
