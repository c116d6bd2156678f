# The cell till, and what stories ask about its payments.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/until"

# till_build FOLDER: the program and its manifest, in a new project there
till_build() {
	compile_setup
	project_enter "$1" till
	if [ ! -e "$BATS_FILE_TMPDIR/till" ]; then
		cp "$CELL_TOP/tests/integration/payment/till.c" .
		cellc --start $flags -o "$BATS_FILE_TMPDIR/till" till.c $main $libs
	fi
	cp "$BATS_FILE_TMPDIR/till" .
	printf '%s\n' '[cell]' 'exec = till' '[uses]' 'celldb = app macro' 'jobs = app' 'payment = app' >till.cell
}

# till METHOD REFERENCE [MEMBERS]: the members are in jq's syntax
till() { jq -n --arg reference "$2" "{\$reference${3:+, $3}}" | cell call till "$1" -; }

# charges REFERENCE [MEMBERS]: as the node's owner, on the account $account, by the $method
charges() {
	jq -n --arg reference "$1" --arg account "${account:-stripe-key}" '{$account,
		request: ({$reference, amount: 5, currency: "eur", method: "pm_card_visa"} + {'"${2:-}"'})}' |
		cell call payment "${method:-Charge}" -
}

# refund_later REFERENCE AMOUNT: the cell sends it without a caller
refund_later() {
	jq -n --arg reference "$1" --arg account "${account:-stripe-key}" --argjson amount "$2" \
		'{$account, $reference, $amount, key: "first", when: "WHEN_LATER"}' | cell call payment Refund -
}

# payment_of REFERENCE [FILTER]: by default, its state
payment_of() { cell payment list --json --reference "$1" | jq -r ".payments[0] | ${2:-.state}"; }

# run_of REFERENCE: the state of its checkout
run_of() { cell jobs show till/checkout "$1" --json | jq -r '(.run // .).state'; }

# heard: the events that the listeners have got, sorted
heard() { cell db scan heard --json | jq -r '.. | .text? // empty' | sort | xargs; }

# health_says TEXT
health_says() { [[ $(cell health payment --json | jq -r '.instances[].reason') == *"$1"* ]]; }
