# The program club/club.c. All of its personal data has the marker "zebra".
# shellcheck disable=SC2154 # node.bash and compile.bash set variables

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"

# club_build: in $dir/club. The first test of a file compiles it.
club_build() {
	compile_setup
	project_enter "$dir/club" club
	cp "$CELL_TOP"/tests/integration/personal/club/* .
	printf '%s\n' '[cell]' 'exec = club' '[uses]' {stream,celldb,events,security}' = app macro' \
		{jobs,mail,cache,coord,club}' = app' >club.cell
	if [ ! -e "$BATS_FILE_TMPDIR/club" ]; then
		cell -q run stream
		# shellcheck disable=SC2086 # lists of words
		cellc --start $flags -o "$BATS_FILE_TMPDIR/club" club.c $main \
			"-L$CELL_BUILD/lib" -lcell-{events,stream,jobs,mail,cache} $libs
	fi
	cp "$BATS_FILE_TMPDIR/club" .
}

club_start() {
	club_build
	cell -q run club.cell
}

# club_join ID [NAME]: prints the name of the reply
club_join() {
	jq -n --arg id "$1" --arg name "${2:-zebra-ada}" '{$id, $name, email: "quoted-zebra\($id)@example.org",
		home: {country: "no", lines: ["zebra-road", "zebra-town"]},
		guests: [{id: 20}, {id: 21, name: "zebra-bob"}]}' >"$BATS_TEST_TMPDIR/person"
	cell call club join --key "join$1" - <"$BATS_TEST_TMPDIR/person" >"$BATS_TEST_TMPDIR/reply" || return
	jq -r '.name // ""' "$BATS_TEST_TMPDIR/reply"
}

# Only the nodes of a mesh run the cell log.
club_log() { cat "$CELL_RUNDIR"/log/club* 2>/dev/null || cell logs -n 0 club; }
club_has() { [[ $(club_log) == *"got:$1;"* ]]; }

# club_gets PLACE:ID:TEXT...
club_gets() {
	local one
	for one; do
		until_so 60 club_has "$one" || { club_log; cell health; return 1; }
	done
}

dead_letter() { cell stream dead people picky --json "${@:2}" | jq -r "$1"; }

# holds_only_envelopes FOLDER...: their files name a subject, but none has the marker
holds_only_envelopes() {
	grep -rqaF -D skip club/member:7 "$@" || return
	! grep -rlaF -D skip zebra "$@"
}

# topic_is_sealed: a message reaches both subscribers and the commands, and is absent after a forget
topic_is_sealed() {
	club_join 7
	club_gets topic:7:ZEBRA-ADA no:1:ZEBRA-TOWN guest:20: guest:21:ZEBRA-BOB picky:7:ZEBRA-ADA
	until_so 60 prints zebra-ada dead_letter .value.name --show-secrets
	[[ $(cell security export club/member:21) == *'topic people'*zebra-bob* ]]
	cell security forget club/member:7 --yes
	cell stream redrive people picky
	club_gets picky:7:
}
