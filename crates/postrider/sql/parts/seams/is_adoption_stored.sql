-- Tells watches about adoption: whether the adoption to which a trigger belongs is stored.
--
-- Takes:
--   {id}  the adoption
--
-- Gives a condition.
exists (select from {schema}.adoption a where a.id = {id})
