#!/bin/sh
# An operator's day at a shop: retention, backlog limits, a replay, an old outbox and an erasure.
# Needs psql, DATABASE_URL, POSTRIDER_MASTER_KEY, and POSTRIDER_WEBHOOK_ALLOW for this machine.
set -eu
work=$(mktemp -d)
serve= tail= worker=
trap 'kill $serve $tail $worker 2>/dev/null || true; rm -rf "$work"' EXIT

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

postrider migrate >/dev/null
postrider types declare order.placed page.viewed --external >/dev/null

postrider retention set 'order.*' 20d --dry-run >/dev/null
field glob retention list
postrider retention set 'order.*' 20d >/dev/null
field retention_ms retention list
postrider retention delete 'order.*' >/dev/null

# Nobody handles the views, so their backlog reaches its limit.
postrider subscriptions create views --type page.viewed >/dev/null
postrider record page.viewed page:1 >/dev/null
postrider backpressure set --type page.viewed --backlog-max 1 >/dev/null
field state backpressure list
postrider record page.viewed page:2 2>/dev/null || echo "refused: $?"
postrider backpressure remove --type page.viewed >/dev/null
postrider record page.viewed page:2 >/dev/null

# A subscription starts in the past, and later gets one order again.
postrider serve --listen off >/dev/null 2>&1 &
serve=$!
postrider record order.placed order:1 --data '{"customer": 7}' >/dev/null
postrider record order.placed order:2 --data '{"customer": 8}' >/dev/null
postrider subscriptions create mail --type 'order.*' --in-order park --from beginning >/dev/null
cat >"$work/mail" <<END
cat >/dev/null
echo "\$POSTRIDER_EVENT_SUBJECT" >>"$work/mailed"
echo "\${POSTRIDER_EVENT_REPLAY_ID:-}" >"$work/replay"
END
postrider tail --subscription mail --exec "sh $work/mail" >/dev/null 2>&1 &
tail=$!
has_mailed() { [ "$(wc -l <"$work/mailed")" -eq "$1" ]; }
until_ok has_mailed 2
postrider replays wait 1 >/dev/null 2>&1
field events replay --subscription mail --since 1d --key order:2 --dry-run
postrider replay --subscription mail --since beginning --key order:2 --rate 100 --wait >/dev/null 2>&1
field state replays show 2
sort "$work/mailed"
echo "sent by replay $(cat "$work/replay")"

# The application still writes to its own outbox table.
sql "create table public.outbox (id bigserial primary key, event_type text, aggregate text,
       payload jsonb, sent_at timestamptz);
     insert into outbox (event_type, aggregate, payload) values ('order.placed', 'order:3', '{}')"
field unsent adopt outbox outbox --subject '{aggregate}' --unsent 'sent_at is null' | grep -o '[0-9]*$'
postrider adopt outbox outbox --subject '{aggregate}' --apply >/dev/null
sql "insert into outbox (event_type, aggregate, payload)
     values ('order.placed', 'order:4', '{}'), ('order.palced', 'order:5', '{}')" 2>/dev/null
until_ok has_mailed 5
field state adopt list
field subject adopt rows outbox
postrider adopt discard outbox "$(field id adopt rows outbox | cut -d ' ' -f 3)" >/dev/null
postrider adopt finish outbox --force >/dev/null
field state adopt list
postrider adopt undo outbox >/dev/null

postrider erase --subject customer:7 --payload '{"customer": 7}' --check >/dev/null 2>&1 || echo "found: $?"
field events erase --subject customer:7 --payload '{"customer": 7}' --reference T-42
postrider erase --subject customer:7 --payload '{"customer": 7}' --check >/dev/null && echo 'erased'

# A command works off jobs, and fails one for good.
postrider jobs declare report.build --max-attempts 1 >/dev/null
postrider jobs enqueue report.build --arguments '{"month": 1}' >/dev/null
postrider jobs enqueue report.build --arguments '{"month": 13}' >/dev/null
postrider tail --kind report.build --exec 'grep -Eq "\"month\": ?1[,}]"' >/dev/null 2>&1 &
worker=$!
has_ended() { postrider jobs list --subscription report.build --state "$1" --json | grep -q '"id"'; }
until_ok has_ended completed
until_ok has_ended discarded
field subscription jobs errors

postrider endpoints create http://127.0.0.1:8787/ --type 'order.*' --label Partner --signing ed25519 \
    --running-max 3 --json | grep -o whpk_ | head -1
field label endpoints show 1
postrider endpoints update 1 --reset label >/dev/null
field label endpoints show 1

cat >"$work/plan.toml" <<'END'
name = "shop"
[retention]
"order.**" = "25d"
[subscriptions.archive]
types = ["order.*"]
from = "beginning"
policy = { timeout_ms = "90s", backoff = "2s..1m" }
[kinds."mail.receipt"]
sink = "pull"
END
postrider plan "$work/plan.toml" --check >/dev/null || echo "to be applied: $?"
postrider apply "$work/plan.toml" >/dev/null
postrider plan "$work/plan.toml" --check >/dev/null && echo 'applied'
field timeout_ms subscriptions show archive

# An assistant may only read, unless it is given a role.
cat >"$work/assistant" <<'END'
{"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "shop", "version": "1"}}}
{"jsonrpc": "2.0", "method": "notifications/initialized"}
{"jsonrpc": "2.0", "id": 2, "method": "tools/list"}
END
postrider mcp <"$work/assistant" | grep -oE '"name": ?"(list_jobs|cancel_job)"' | cut -d '"' -f 4
postrider mcp --role operator <"$work/assistant" | grep -cE '"name": ?"cancel_job"'
