#!/bin/sh
# An operator's day at a shop with a database for each tenant.
# Needs DATABASE_URL, and FLEET_FILE with the list of `fleet.txt`.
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
# Prints the sorted values of a field in the JSON on standard input.
values() { echo "$1:" $(grep -oE "\"$1\": ?[^,}]*" | cut -d : -f 2- | sort); }
has_printed() { [ "$(wc -l <"$work/events")" -eq "$1" ]; }

cat >"$work/shop.toml" <<'END'
[types."order.placed"]

[subscriptions.mail]
globs = ["order.*"]

[kinds."report.build"]
END
echo "fleet = \"$FLEET_FILE\"" >"$work/postrider.toml"
postrider apply "$work/shop.toml" --config "$work/postrider.toml" --json >"$work/answer"
values ok <"$work/answer"
values exit_code <"$work/answer"

export POSTRIDER_FLEET="$FLEET_FILE"
postrider plan "$work/shop.toml" --check >/dev/null && echo 'applied everywhere'
postrider fleet status >/dev/null 2>&1 || echo "unserved: $?"

postrider record order.placed order:1 --in acme >/dev/null
postrider record order.placed order:2 --in globex-eu_1.b >/dev/null
postrider record order.placed order:3 --in initech 2>/dev/null || echo "not listed: $?"
postrider events show acme:1 --json | values subject
postrider tail --subscription mail >"$work/events" 2>/dev/null &
tail=$!
until_ok has_printed 2
values database <"$work/events"
until_ok postrider fleet status
kill $tail
wait $tail

# A tenant moves, and takes its job along.
postrider jobs enqueue report.build --tenant wile --delay 1d --in acme >/dev/null
postrider tenants move wile --from acme --to globex-eu_1.b --run 'true' >/dev/null 2>&1
postrider jobs list --subscription report.build --in globex-eu_1.b --json | values tenant

# An invalid entry is reported, and the others hold.
{ cat "$FLEET_FILE"; echo "main $DATABASE_URL"; } >"$work/fleet.txt"
postrider plan "$work/shop.toml" --fleet "$work/fleet.txt" --json >"$work/answer" || echo "faulty: $?"
values exit_code <"$work/answer"
