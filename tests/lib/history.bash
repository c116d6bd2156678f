# Helpers for stories whose clients record histories: see tests/lib/history_client.c.

load "$CELL_TOP/tests/lib/until"

answers() { awk '/ -> (ok|no)/ { n++ } END { print n + 0 }' "$@"; }
has_answers() { [ "$(answers "${@:2}")" -ge "$1" ]; }

# await_answers N FILE...: until each of these clients has N more
await_answers() {
	local file
	local -A want
	for file in "${@:2}"; do
		want[$file]=$(($(answers "$file") + $1))
	done
	for file in "${@:2}"; do
		until_so 30 has_answers "${want[$file]}" "$file"
	done
}
