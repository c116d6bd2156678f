# Helpers for stories of the cell auth. Each acts on the node of $CELL_RUNDIR.

load "$CELL_TOP/tests/lib/http"

# club_build: the cell club, once for all tests of a file. For setup_file.
club_build() {
	! has_sanitizer || return 0
	(
		NODE_NAME=build$$ node_start
		trap node_stop EXIT
		MANIFEST='[uses]\nauth = issue' http_build club "$CELL_TOP/tests/integration/auth/club.c" \
			-Wl,-u,cell_issue_hash "$CELL_BUILD/lib/libcell-issue.a"
		cp -r "$dir/club" "$BATS_FILE_TMPDIR"
	)
}

# club_run: start it, from a folder that the node's cells may enter
club_run() {
	cp -r "$BATS_FILE_TMPDIR/club" "$CELL_RUNDIR/.."
	cell -q run "$CELL_RUNDIR/../club"
}

# auth_conf TEXT: write auth.conf, before auth starts
auth_conf() {
	mkdir -p "$CELL_STATEDIR/auth"
	printf '%b\n' "$1" >"$CELL_STATEDIR/auth/auth.conf"
}

# token_of NAME [MORE-JSON]
token_of() { cell call club token "{\"name\": \"$1\" ${2:+, $2}}" | jq -er .text; }
ban() { cell call club ban "{\"name\": \"$1\"}" >/dev/null; }

# trade TOKEN [TICKET]: print a ticket, in base64. It follows TICKET.
trade() {
	local reply
	reply=$(cell call auth trade "{\"bearer\": \"$1\", \"renews\": \"${2:-}\"}") || return
	jq -r .signed <<<"$reply"
}
renew() { cell call auth renew "{\"signed\": \"$1\"}"; }

# claim TICKET NAME: print one of its claims
claim() {
	base64 -d <<<"$1" | tail -c +65 |
		protoc -I"$CELL_TOP/proto" --decode=cell.ticket.v1.Claims ticket.proto |
		sed -n "s/^$2: //p" | tr -d '"'
}

# refuses TEXT COMMAND...: it fails, and says so
refuses() {
	local said
	! said=$("${@:2}" 2>&1) || { echo "not refused: $said"; return 1; }
	[[ $said == *"$1"* ]] || { echo "$said"; return 1; }
}
