# For the stories of db::migration.

# releases SED-SCRIPT N...: build ./ledgerN from the edited source
releases() {
	sed "$1" "$CELL_TOP/tests/integration/celldb/exec/ledger.c" >ledger.c
	for n in "${@:2}"; do
		# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
		cellc $flags -DRELEASE="$n" -o "ledger$n" ledger.c "$CELL_BUILD/lib/libcell-main.a" $libs
	done
}

states() { cell db migrations ledger --json | jq -r '.[] | "\(.number) \(.name) \(.done)"' | xargs; }

three_at_once() {
	local pids=()

	for i in 1 2 3; do
		./ledger2 >"said.$i" &
		pids+=($!)
	done
	wait "${pids[@]}"
	[ "$(sort -u said.*)" = '123;123;123;' ]
	[ "$(states)" = '1 opening true 2 at_once true 10 in_steps true' ]
}
