# Helpers for stories of named logs, beside tests/lib/consensus. Their owner is journal_cell.c.

# journal_run I...: the owner runs on these nodes
journal_run() {
	local i
	for i; do
		printf '%s\n' '[cell]' "exec = $(command -v journal_cell)" '[uses]' 'consensus = app' \
			'journal = app' '[serves]' 'remote = */journal' >"${home[i]}/journal.cell"
		mesh_on "$i" cell -q run "${home[i]}/journal.cell"
	done
}
# add I COUNT [LOG]
add() { mesh_on "$1" cell call journal add "{\"count\": $2, \"log\": \"${3:-}\"}"; }
# state_of I [FILTER [LOG]]
state_of() {
	mesh_on "$1" cell call journal read "{\"log\": \"${3:-}\"}" | jq -r "${2:-.count + \" \" + .hash}"
}
log_says() { [ "$(consensus_on "$1" logs --json | jq ".logs | $2")" = true ]; }
# ask I METHOD FIELDS: a method of Logs
ask() { mesh_on "$1" cell call consensus "$2" "{$3}"; }
# prints_part TEXT COMMAND...: its output or its error has TEXT
prints_part() { [[ $("${@:2}" 2>&1) == *"$1"* ]]; }
