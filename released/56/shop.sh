#!/bin/sh
# An operator's day at a shop: a snapshot, batches, a group, a source, a login and a test's clock.
# Needs psql, DATABASE_URL of a test database, POSTRIDER_MASTER_KEY, and POSTRIDER_WEBHOOK_ALLOW
# for this machine.
set -eu
work=$(mktemp -d)
tail=
trap 'kill $tail 2>/dev/null || true; rm -rf "$work"' EXIT

# Waits until a command succeeds.
until_ok() {
    tries=0
    while ! "$@" >/dev/null 2>&1; do
        tries=$((tries + 1))
        [ "$tries" -lt 600 ] || { echo "never: $*"; exit 1; }
        sleep 0.1
    done
}
# Runs a command and prints one field of its JSON wherever it occurs.
field() {
    name=$1
    shift
    postrider "$@" --json >"$work/answer"
    echo "$1 $name:" $(sed -n "s/^ *\"$name\": \([^,]*\),*\$/\1/p" "$work/answer")
}
sql() { psql --no-psqlrc --quiet --set ON_ERROR_STOP=1 --dbname "$DATABASE_URL" --command "$1"; }
has_printed() { [ "$(wc -l <"$work/events")" -eq "$1" ]; }

postrider types declare shelf.changed import.finished import.failed >/dev/null
postrider types declare order.placed --external >/dev/null

# A search index gets the rows that a table already has, in batches.
postrider subscriptions create search --type shelf.changed --type 'import.*' --batch 50 >/dev/null
field batch subscriptions show search
sql 'create table public.shelf (id int primary key); insert into shelf values (1), (2)'
postrider watch shelf shelf.changed 'shelf:{id}' --snapshot >/dev/null 2>&1

# An import ends in one event, although one of its two jobs is cancelled.
postrider jobs declare import.file --discard-event import.failed >/dev/null
postrider jobs enqueue import.file --arguments 1 --group import:42 >/dev/null
postrider jobs enqueue import.file --arguments 2 --group import:42 --delay 1d >/dev/null
postrider groups close import:42 --event import.finished >/dev/null
field state groups show import:42
postrider jobs cancel 1 >/dev/null
postrider testing advance 1d >/dev/null
postrider tail --kind import.file --exec cat >"$work/events" 2>/dev/null &
tail=$!
until_ok grep -q import.file "$work/events"
kill $tail
wait $tail

postrider tail --subscription search >"$work/events" 2>/dev/null &
tail=$!
until_ok has_printed 3
kill $tail
wait $tail
grep -oE '"subject": ?"[^"]*"' "$work/events" | cut -d '"' -f 4 | sort
field completed groups show import:42
field cancelled groups list

postrider sources create crm --preset hmac --secret of-the-sender --signature-header x-signature \
    --id-from '$.id' >/dev/null
field path sources list
postrider sources update crm --secret its-next --overlap 1h >/dev/null
field overlap_ms sources show crm
postrider sources delete crm >/dev/null
postrider sources show crm 2>/dev/null || echo "deleted: $?"

# Nothing is sent to this endpoint, because no order is placed.
postrider endpoints create http://127.0.0.1:8787/ --type 'order.*' --oauth-client-id shop \
    --oauth-token-url http://127.0.0.1:8787/token --oauth-client-secret of-the-client >/dev/null
field oauth_client_id endpoints show 1
grep -q of-the-client "$work/answer" || echo 'the secret is not shown'
postrider endpoints update 1 --reset oauth-token-url >/dev/null
field oauth_token_url endpoints show 1

postrider testing clear >/dev/null
field subject events list
