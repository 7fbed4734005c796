-- Lists the enabled endpoints whose client certificate has expired or will within two weeks,
-- earliest first.
--
-- Scans the table, which is acceptable because only the doctor runs this.
select n.id,
  (extract(epoch from n.client_certificate_expires_at - now()) * 1000 - :clock_shift / 1000)::bigint
    as left_ms
from {schema}.endpoint n
where n.client_certificate_expires_at < {now} + interval '14 days'
  and n.disabled_at is null
order by n.client_certificate_expires_at limit 100
