# What the stories about Kafka and NATS share. They set $kind and $topic.
# shellcheck disable=SC2154

load "$CELL_TOP/tests/lib/brokers"
load "$CELL_TOP/tests/lib/http"

sources=$CELL_TOP/tests/integration/stream/brokers

# Another program's client: build it once, and then call `nats` or `kafka`.
client_build() { cc -std=gnu2x -o "$BATS_FILE_TMPDIR/client" "$sources/${kind}_client.c" "-l${kind/kafka/rdkafka}"; }
nats() { "$BATS_FILE_TMPDIR/client" "$server_address" "$@"; }
kafka() { "$BATS_FILE_TMPDIR/client" "$server_address" "$@"; }

# ask METHOD [MEMBERS]: about $topic
ask() { cell call "$kind" "$1" "{\"topic\": \"$topic\"${2:+, $2}}"; }
ensure() { cell call "$kind" ensure "{\"name\": \"$topic\", \"partitions\": 1${1:+, $1}}"; }
put() { ask append "\"records\": [{\"value\": \"$(printf %s "$1" | base64 -w0)\"}]"; }
values() { ask read "\"max\": 100, \"max_bytes\": 100000, $1" | jq -r '[.records[]?.value | @base64d] | join(" ")'; }
health_says() { [[ $(cell health "$kind" 2>&1) == *"$1"* ]]; }

# jetstream REQUEST [JSON]: it fails if the server refuses
jetstream() { nats ask "\$JS.API.$1" "${2:-}" | jq -e 'select(has("error") | not)'; }

# orders_put ID...: by another program
orders_put() {
	local id
	if [ "$kind" = kafka ]; then
		printf '{"id": %s}\n' "$@" | kcat -P -b "$server_address" -t "$topic" -k ada -p "${partition:-0}"
		return
	fi
	for id; do
		nats put "$topic" "{\"id\": $id}" cell-key ada || return
	done
}

# reader_start [SED-SCRIPT]: the group billing of $topic
reader_start() {
	sed "s/TOPIC/$topic/; ${1:-}" "$sources/reader.c" >"$dir/reader.c"
	MANIFEST='[uses]\nstream = app macro' http_build reader "$dir/reader.c"
	cell -q run "$dir/reader"
}
got() { cat "$CELL_RUNDIR"/log/reader* | grep -o 'got:[-a-z0-9]*' | cut -d : -f 2 | xargs; }
await_got() { until_so "${2:-50}" prints "$1" got || { echo "got: $(got)"; return 1; }; }
lag() { cell stream lag "$topic" --json | jq -c ".groups[0] | $1"; }
position() { ask get_position '"group": "billing"' | jq -r '.offset // 0'; }

# Stream stays away between these two.
stream_stop() { cell -q disable stream; }
stream_resume() { cell -q enable stream && cell stream topics >/dev/null; }

loss_accept() {
	kind=stream until_so 50 health_says "perhaps unread ones; to accept that, run: cell stream seek $topic billing here"
	cell stream seek "$topic" billing here
}
