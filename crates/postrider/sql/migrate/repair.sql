-- Repairs what a move to another server has left behind. Returns one line for each repair.
select {schema}.repair_move() as repaired;
