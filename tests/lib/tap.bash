# What leaves a cell for `cell spy`, byte for byte. Load until, too.

has_tap() {
	[ "$(cell call "$1" cell.ops.v1.Ops/Stats |
		jq '[.methods[] | select(.method | endswith("/Tap")) | .inFlight // "0" | tonumber] | add')" -ge "$2" ]
}

# tap_begin CELL: copy its frames to the file `tapped`, and the lines of cell spy to `spied`
tap_begin() {
	cell call "$1" cell.ops.v1.Ops/Tap '{"bodyMax": 65536}' >tapped 3>&- &
	tap_pids=$!
	cell spy --json "$1" >spied 3>&- &
	tap_pids+=" $!"
	until_so 30 has_tap "$1" 2
}

# tap_end CELL WORD: wait for all that has passed, of which WORD is in the last line of cell spy.
# The file `bodies` gets the bytes of the frames.
tap_end() {
	cell call "$1" cell.ops.v1.Ops/Ping '{"data": "bGFzdA=="}' >/dev/null
	until_so 30 grep -q CgRsYXN0 tapped
	until_so 30 grep -q "$2" spied
	# shellcheck disable=SC2086 # two words
	kill $tap_pids
	# shellcheck disable=SC2086
	wait $tap_pids || true
	grep '}$' tapped | jq -r 'select(.channel != 2) | .body // empty' | base64 -d >bodies
}
