# Puts four customers' data into as many tables as possible: the tenants acme and acme2, and the
# subjects customer:7 and customer:70. Payloads, errors and webhook responses contain secret_N.
postrider types declare order.placed --external
postrider subscriptions create ledger --type 'order.*' --in-order park
postrider subscriptions create dated --type 'order.*' --filter '$.data.note.datetime() != null'
postrider subscriptions create acme.export --type 'order.*' --tenant acme --filter '$.tenant == "acme"'
postrider jobs declare report --lanes key
for tenant in acme acme2 ''; do
    postrider endpoints create "$RECEIVER?$tenant" --type 'order.*' --tenant "$tenant"
    postrider endpoints create "${RECEIVER}failing?$tenant" --type 'order.*' --tenant "$tenant"
done
postrider endpoints portal acme --portal-address "$RECEIVER"
postrider keys pause report customer:7 --reason secret_7
postrider keys limit report customer:1 --tenant acme --running 2
psql "$DATABASE_URL" -v ON_ERROR_STOP=1 <<'SQL'
create table public.customer as
select tenant, 'customer:' || id as subject, jsonb_build_object('note', 'secret_' || id) as data
from (values ('acme2', 2), ('acme', 1), ('', 7), ('', 70)) c(tenant, id);
-- customer:70 waits behind customer:7, because they share a key.
select postrider.record('order.placed', subject, data, 'shared', tenant, data, gen_random_uuid()),
  postrider.enqueue('report', data, tenant => tenant, key => subject, unique_by => '{note}')
from customer;
select postrider.enqueue('report', '{"customer_id": 7, "note": "secret_7"}');
SQL
