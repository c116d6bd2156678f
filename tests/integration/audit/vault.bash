# The cell vault, and its audit trail.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

# shellcheck disable=SC2034 # for vault_build
to_raft='s/db::table/db::table(replicate = "raft")/'

# vault_build [SED-SCRIPT]: the folder $vault, once for all tests of a file
vault_build() {
	local from=$CELL_TOP/tests/integration/audit
	vault=$BATS_FILE_TMPDIR/vault
	[ -e "$vault/vault" ] || (
		project_enter "$vault" vault
		sed "${1:-}" "$from/vault.c" >vault.c
		printf '%s\n' '[cell]' 'exec = vault' '[uses]' 'audit = app' \
			"${database:-celldb} = app macro" >vault.cell
		cc -std=gnu2x $flags -o writers "$from/writers.c" $libs
		cellc --start $flags -o vault vault.c $main $libs
	)
}

# vault_run FOLDER: a copy there
vault_run() {
	mkdir "$1/vault"
	cp "$vault"/vault{,.cell} "$1/vault"
	cell -q run "$1/vault"
}

# order METHOD ID [MORE-JSON [OPTION...]]
order() { cell call "${@:4}" vault "$1" "{\"id\": $2${3:+, $3}}"; }
boxes() { cell call vault total | jq -r '.id // 0'; }

# entries FILTER [OPTION...]: that of each entry, the oldest first
entries() { cell -q audit list --json --limit 0 "${@:2}" | jq -r ".entries | sort_by(.time)[] | $1"; }

# outcomes ACTION: as ID:OUTCOME or ID:STATUS, sorted
outcomes() {
	entries '"\(.arguments.id):\(if .outcome == "failed" then .status else .outcome end)"' \
		--action "$1" | sort | xargs
}

is_drained() { [ "$(cell outbox list vault --json | jq '.entries | length')" = 0 ]; }

# verdict [ARGUMENT...]: "intact", or the fault and its entry
verdict() {
	cell audit verify --json "$@" 2>/dev/null |
		jq -r 'if .intact then "intact" else "\(.fault) \(.entry)" end'
}
