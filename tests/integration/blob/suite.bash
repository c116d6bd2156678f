# The program of the stories about blobs, and the checks that each store must pass:
#
#	album_run; suite_all
#
# A story of another store replaces `contents`. One with faults replaces `suite_between`.
# shellcheck disable=SC2154 # the helpers and bats set them

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

# A SED-SCRIPT that makes the names a local table
# shellcheck disable=SC2016,SC2034 # $ is the last line; the stories use it
local_table='$a struct [[db::table]] note { [[db::key]] uint64_t id; };'

# album_build [SED-SCRIPT [NAME]]: build album.c in a folder, which becomes the current one
album_build() {
	local flags main libs program=${2:-album}
	compile_setup
	project_enter "$dir/$program" "$program"
	sed -e "s/\"album\"/\"$program\"/" -e "${1:-}" \
		"$CELL_TOP/tests/integration/blob/album.c" >album.c
	printf '[cell]\nexec = %s\n[uses]\ncelldb = app macro\n%bblob = app macro\nimage = macro\n' \
		"$program" "${uses:-}" >"$program.cell"
	# shellcheck disable=SC2086 # lists of words
	cellc --start $flags -L"$CELL_BUILD/lib" -o "$program" album.c $main $libs
}
album_run() {
	album_build "$@"
	cell -q run .
}

# album METHOD MEMBERS [FIELD]: that field of the reply (default: text)
album() {
	local reply
	reply=$(cell call --json --timeout 10m "${program:-album}" "$1" "{${2:-}}") || return
	jq -r ".${3:-text} // empty" <<<"$reply"
}
put() { album Put "\"name\": \"$1\", \"text\": \"$2\"${3:+, $3}"; }
get() { album Get "\"name\": \"$1\"" "${2:-}"; }

# refused TEXT COMMAND...
refused() {
	run ! "${@:2}"
	[[ $output == *"$1"* ]] || { echo "not '$1': $output"; false; }
}

# advice: run the command that $output names
advice() { eval "$(grep -o "cell $1[^\`(;]*" <<<"$output" | head -1 | grep . || echo false)"; }

# bucket NAME FILTER
bucket() { cell blob --json | jq -c ".buckets[] | select(.name == \"$1\") | $2"; }
sum() { sha256sum | cut -d' ' -f1; }
state() { echo "$CELL_STATEDIR/blob.shipped"; }
files() { find "$(state)" -type f -path "*/${1:-contents}/*"; }
# contents: how many the store has
contents() { files contents | wc -l; }
objects() { cell blob --json | jq '[.buckets[].objects] | add'; }
health_says() { [[ $(cell health blob 2>&1) == *"$1"* ]]; }
# damage FILE OFFSET
damage() { printf 'bit rot!' | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }

suite_objects() {
	put 'a/Zoë 1' one '"type": "text/plain; charset=utf-8"'
	[ "$(get 'a/Zoë 1' type)" = 'text/plain; charset=utf-8' ]
	[ "$(get 'a/Zoë 1' sha256)" = "$(printf one | sum)" ]
	put a/b old
	put a/b new
	[ "$(get a/b)" = new ]
	put b ''
	[ "$(get b sha256)" = "$(sum </dev/null)" ]
	[ "$(album List '"name": "a/"')" = 'a/Zoë 1;a/b;' ]
	[ "$(album List '"after": "a/Zoë 1"')" = 'a/b;b;' ]
	[ "$(cell blob list album/photos -n 2 --json | jq -r .next)" = a/b ]
	[ "$(cell blob list album/photos -n 3 --json | jq -r .next)" = '' ]
	album Drop '"name": "b"'
	album Drop '"name": "b"'
	refused "photos has no object 'b'" get b
	refused 'has no object' cell blob delete album/photos b
}

suite_streams() {
	head -c 11000000 /dev/urandom >film
	cell blob put album/films one film --sha256 "$(sum <film)"
	cell blob get album/films one | cmp - film
	cell blob get album/films one --offset 262143 --length 2 | cmp - <(tail -c +262144 film | head -c 2)
	cell blob get album/films one --offset 10999990 --length 1M | cmp - <(tail -c 10 film)
	refused 'is behind' cell blob get album/films one --offset 11000001
	album Copy '"name": "one", "text": "part", "offset": 7, "length": 524288'
	cell blob get album/films part | cmp - <(tail -c +8 film | head -c 524288)
}

suite_refusals() {
	refused "no part '.' or '..'" put ../x text
	refused "no part '.' or '..'" cell blob put album/photos a/../../x /dev/null
	refused 'media type' put a/b text '"type": "text/html\r\nSet-Cookie: x"'
	refused 'at most 1048576 bytes' cell blob put album/photos a/b film
	refused 'at most 1048576 bytes' album Copy '"name": "one", "text": "a/b", "type": "x/y"'
	refused 'not the expected one' album Copy '"name": "part", "text": "a/b", "type": "x/y", "sha256": "00"'
	refused 'nothing is stored' album Copy '"name": "part", "text": "a/b", "type": "x/y", "fails": true'
	refused 'bucket album/fotos' cell blob put album/fotos a film
	[ "$(get a/b)" = new ]
}

suite_transactions() {
	refused 'as requested' put a/b lost '"fails": true'
	refused 'as requested' album Drop '"name": "a/b", "fails": true'
	[ "$(get a/b)" = new ]

	# The collector takes the content of an open transaction, which then runs again.
	put slow text '"waits": true' 3>&- &
	until_so 60 prints 1 album Waiting '' size
	refused 'has no object' get slow
	cell blob collect --uncommitted
	album Resume
	wait $!
	[ "$(album Waiting '' size)" = 2 ]
	[ "$(get slow)" = text ]
}

suite_collection() {
	refused 'as requested' put never text '"fails": true'
	cell blob delete album/films part
	cell blob collect
	[ "$(contents)" = $(($(objects) + 1)) ]
	cell blob collect --uncommitted
	[ "$(contents)" = "$(objects)" ]
	cell blob get album/films one | cmp - film
	[ "$(cell blob repair --verify --json | jq -c '[.objects, .lost]')" = '[4,0]' ]
}

suite_between() { :; }

suite_all() {
	local part
	for part in objects streams refusals transactions collection; do
		"suite_$part"
		suite_between "$part"
	done
}
