# A ledger among nodes of tests/lib/mesh. $COMETBFT is the program cometbft.
# shellcheck disable=SC2154 # tests/lib/mesh sets them

# ledger_install I: give node I its CometBFT
ledger_install() {
	local bin=${home[$1]}/state/bft.shipped/bin
	install -d "$bin"
	cp "${COMETBFT:?run make check-bft}" "$bin/cometbft"
}

# ledger_found I...: node I becomes the member mI, with 1000 credits. The charter is $charter.
ledger_found() {
	local i cards=()
	charter=${home[$1]}/charter
	for i; do
		mesh_on "$i" cell bft init "m$i" "${ip[i]}:26656" >"${home[i]}/card"
		cards+=("${home[i]}/card")
		ledger_install "$i"
	done
	mesh_on "$1" cell -q bft found trade --credits 1000 --heartbeat "${HEARTBEAT:-1s}" "${cards[@]}" >"$charter"
	ledger_join "$charter" "$@"
}

# ledger_join CHARTER I...: and wait until it runs
ledger_join() {
	local i
	for i in "${@:2}"; do
		mesh_on "$i" cell -q bft join "$1"
	done
	ledger_await running "${@:2}"
}

# ledger_says I FILTER: a part of its status
ledger_says() { { mesh_on "$1" cell bft status --json 2>/dev/null || true; } | jq -cr "$2"; }

# ledger_await STATE I...
ledger_await() {
	local i
	for i in "${@:2}"; do
		until_so 180 prints "$1" ledger_says "$i" .state && continue
		mesh_on "$i" cell logs -n 30 bft
		mesh_on "$i" cell bft status
		return 1
	done
}

# ledger_agrees I...: they have the same hash and credits
ledger_agrees() {
	local i first filter='[.hash, .members[].credits]'
	first=$(ledger_says "$1" "$filter")
	[ -n "$first" ] || return
	for i in "${@:2}"; do
		prints "$first" ledger_says "$i" "$filter" || return
	done
}

# clerk_run: build and start the cell clerk. It needs tests/lib/compile.
clerk_run() {
	cp "$CELL_TOP/tests/integration/bft/clerk.c" .
	compile_setup
	# shellcheck disable=SC2086 # lists of words
	cellc $flags -o clerk clerk.c $main $libs
	printf '%s\n' '[cell]' 'exec = clerk' '[uses]' 'bft = app' >clerk.cell
	cell -q run clerk.cell
}
