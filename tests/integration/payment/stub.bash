# One node whose account stripe-key is at stripe_stub.py. The stub's files are in the current folder.

load "$CELL_TOP/tests/lib/node"
load till

has_read() { cell call payment ListPositions '{}' | jq -e '(.accounts[0].version | tonumber) > 1' >/dev/null; }

# stub_start [KEY]: it waits for the cell's first read of events, which would hide the later ones
stub_start() {
	env -C "$BATS_TEST_TMPDIR" python3 -B "$BATS_TEST_DIRNAME/stripe_stub.py" 2>"$BATS_TEST_TMPDIR/log" 3>&- &
	server_pid=$!
	node_start
	cd "$BATS_TEST_TMPDIR" || return
	until_so 60 test -s port
	cell -q secret set stripe-key --cell payment <<<"${1:-sk_test_123}"
	cell -q payment stripe stripe-key "http://127.0.0.1:$(<port)" --cell till --no-search
	until_so 60 has_read
}

stub_stop() {
	kill "$server_pid"
	cat "$BATS_TEST_TMPDIR/log"
	node_stop
}

# stub_set refunds|disputes REFERENCE FORM: add or change an object of that payment at Stripe
stub_set() {
	curl -sSf --noproxy '*' -o /dev/null "http://127.0.0.1:$(<port)/set/$1" \
		-d "payment_intent=$(payment_of "$2" .provider_id)&$3"
}

# asks METHOD REFERENCE [MEMBERS]
asks() { jq -n --arg reference "$2" "{account: \"stripe-key\", \$reference${3:+, $3}}" | cell call payment "$1" -; }

# receipt_of REFERENCE FILTER
receipt_of() { asks Find "$1" 'when: "WHEN_NEVER"' | jq -r ".receipt | $2"; }
