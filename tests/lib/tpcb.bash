# pgbench's transaction, for a story or a benchmark that has loaded lib/engine.
# shellcheck disable=SC2154 # variables of lib/engine and lib/compile

# bank_build: ./bank for the chosen engine, from tests/bench/tpcb_bank.c
bank_build() {
	local joins=
	[ "$database" != postgres ] || joins=', atomic = true'
	{
		engine_has_queries || echo '#define NO_SQL'
		sed "$to_engine; s/ JOINS/$joins/" "$CELL_TOP/tests/bench/tpcb_bank.c"
	} >bank.c
	cellc -O2 -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" -o bank bank.c \
		-L"$CELL_BUILD/lib" -Wl,-rpath,"$CELL_BUILD/lib" -lcell
}

# bank_load HOW PROCESSES CALLERS TRANSACTIONS ACCOUNTS: the middle two are for each process.
# Prints the commits, the failures and the runs of all.
bank_load() {
	local i
	for ((i = 0; i < $2; i++)); do
		./bank "$1" "${@:3}" 3>&- &
	done | awk '{ for (i = 1; i <= 3; i++) sum[i] += $i } END { print sum[1], sum[2], sum[3] }'
}
