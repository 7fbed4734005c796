-- Why a running job was asked to stop. A plain cancellation may leave the reason of an earlier
-- attempt in place.
--
-- Takes:
--   {job}  a row of `job`
--
-- Gives an expression of the type `end_reason`.
case
  when {job}.end_reason in ('skipped', 'deleted', 'erased') then {job}.end_reason
  else 'cancelled'
end
