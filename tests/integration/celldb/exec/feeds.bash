# For the stories of db::exec.

# feeds_source NAMESPACE [ARGUMENTS]: write ./feeds.c, with these arguments for the table entry
feeds_source() {
	sed "s/table]] entry/table${2:+($2)}]] entry/; s/db::/$1::/g" \
		"$CELL_TOP/tests/integration/celldb/exec/feeds.c" >feeds.c
}

# feeds_build NAMESPACE [ARGUMENTS]: and ./feeds
feeds_build() {
	feeds_source "$@"
	# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
	cellc $flags -o feeds feeds.c $libs
}

# marks: each number of marks that an entry has
marks() { cell db sql --json 'SELECT DISTINCT marks FROM entry ORDER BY 1' | jq .marks | xargs; }

# marks_survive ROWS KILLS COMMAND...: COMMAND kills the database, each time later in a statement.
# A statement that succeeds has marked all rows once. One that fails has marked all or none.
marks_survive() {
	local rows=$1 kills=$2 began_ms took_ms before after pid round

	began_ms=$(date +%s%3N)
	[ "$(./feeds mark)" = "$rows" ]
	took_ms=$(($(date +%s%3N) - began_ms))
	for round in $(seq "$kills"); do
		before=$(marks)
		./feeds mark >said &
		pid=$!
		sleep "$((took_ms * round / (kills + 1)))e-3"
		"${@:3}"
		wait "$pid" || true
		until_so 60 cell db count entry
		after=$(marks)
		echo "$before to $after: $(<said)"
		[[ $after == "$((before + 1))" || ($after == "$before" && $(<said) != "$rows") ]]
	done
}
