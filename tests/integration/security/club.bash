# Helpers for the cell of club.c.
# shellcheck disable=SC2154 # the helpers and bats set them

load "$CELL_TOP/tests/lib/engine"

# club_build [SED-SCRIPT]: build it in $BATS_FILE_TMPDIR/club, with a node of its own
club_build() {
	local flags main libs
	! has_sanitizer || return 0
	node_start
	engine_start
	compile_setup
	project_enter "$BATS_FILE_TMPDIR/club" club
	sed -e "$to_engine" -e "${1:-}" "$CELL_TOP/tests/integration/security/club.c" >club.c
	printf '[cell]\nexec = club\nready-timeout = 1m\n[uses]\nsecurity = app\njobs = app\ncache = app\nimage = macro\n' >club.cell
	printf '%s = app macro\n' celldb "$database" blob stream | uniq >>club.cell
	# shellcheck disable=SC2086 # lists of words
	cellc --start $flags -L"$CELL_BUILD/lib" -o club club.c $main $libs
	club_stop
}
club_run() { cell -q run "$BATS_FILE_TMPDIR/club"; }
club_stop() {
	engine_stop
	node_stop
}

# club METHOD TEXT
club() { cell call --json --timeout 2m club "$1" "{\"text\": \"$2\"}"; }

# enrol ID NAME: a row in each table. It fails while another row has the hash of that address.
enrol() { cell call --timeout 1m club Join "{\"id\": $1, \"email\": \"$2@example.org\", \"password\": \"x\"}"; }

# join ID NAME: those rows, and a file
join() {
	enrol "$1" "$2" || return
	echo "face of $2" | cell blob put club/faces "$1/face.txt"
}

# held ID PLACE MEMBER: its values in the export
held() {
	cell security export --json "club/member:$1" |
		jq -r --arg place "$2" --arg name "$3" '.records[] | select(.place == $place) | .values[$name]'
}

# faces NAME: the number of this node's files with that face
faces() { grep -rl "face of $1" "$CELL_STATEDIR" | wc -l; }
unfinished() { cell security --json | jq '.entries | length'; }
outcomes() { cell audit list --action "security.$1" --json | jq -r '[.entries[].outcome] | sort | join(" ")'; }
