#!/bin/sh
# An operator's day at a travel agency: an import of endpoints, headers of jobs, a cancelled group
# and a run from cron. Needs DATABASE_URL, POSTRIDER_MASTER_KEY, and POSTRIDER_WEBHOOK_ALLOW for
# this machine.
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
# Prints one field of the last answer wherever it occurs.
again() { echo "$1:" $(grep -oE "\"$1\": ?[^,}]*" "$work/answer" | cut -d : -f 2-); }
# Runs a command and prints one field of its JSON.
field() {
    name=$1
    shift
    postrider "$@" --json >"$work/answer"
    again "$name"
}

postrider types declare room.booked --external >/dev/null
postrider types declare trip.planned >/dev/null

# Nothing is sent to these endpoints, because no room is booked.
cat >"$work/endpoints" <<'END'
{"url": "http://127.0.0.1:8787/a", "types": ["room.*"], "tenant": "acme", "preset": "github", "envelope": "none", "secret": "of-the-old-sender"}
{"url": "http://127.0.0.1:8787/b", "types": ["room.*"], "tenant": "acme", "preset": "stripe", "secret": "whsec_of_another"}
END
postrider endpoints import "$work/endpoints" --dry-run >/dev/null
field tenant endpoints list
postrider endpoints import "$work/endpoints" >/dev/null
postrider endpoints import - <"$work/endpoints" >/dev/null
field tenant endpoints list
field preset endpoints show 1
again envelope
postrider endpoints rotate 1 --secret its-next --overlap 0s >/dev/null 2>&1
postrider endpoints update 1 --reset envelope >/dev/null
field envelope endpoints show 1

postrider jobs declare trip.book >/dev/null
postrider jobs enqueue trip.book --header 'locale: de' >/dev/null
field locale jobs show 1
key=$(again idempotency_key | cut -d '"' -f 2)
postrider tail --kind trip.book --exec 'echo "$POSTRIDER_JOB_IDEMPOTENCY_KEY"' \
    >"$work/keys" 2>/dev/null &
tail=$!
until_ok grep -qx "$key" "$work/keys"
kill $tail
wait $tail

postrider jobs enqueue trip.book --group dropped >/dev/null
postrider groups cancel dropped >/dev/null
field cancelled groups list --children
postrider jobs retry 2 --dry-run >/dev/null
field id jobs list --state cancelled --since 12h
field id jobs list --state cancelled --until 12h
field id jobs list --state waiting

postrider record trip.planned trip:1 >/dev/null
field is_finished serve --once --deadline 4m
again fanned_out
again failed
