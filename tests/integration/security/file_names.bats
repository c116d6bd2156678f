#!/usr/bin/env bats
# Buckets that seal the names of their files, with each engine.
# bats file_tags=engines
# shellcheck disable=SC2154 # the helpers set them

load club
load "$CELL_TOP/tests/lib/http"

setup_file() { club_build "\$r $CELL_TOP/tests/integration/security/papers.c"; }
teardown_file() { club_stop; }
setup() {
	skip_if_sanitized
	node_start 'log = log'
	engine_start
	cd "$BATS_TEST_TMPDIR" || return
	club_run
}
teardown() { club_stop; }

says() { club "$@" | jq -r .text; }
names() { cell blob list --json "$@" | jq -r '.objects[].name'; }

@test "no file has a sealed name, and programs, doors and commands use it as any other" {
	mkdir -p "$CELL_STATEDIR/http"
	printf '[http]\naccess-log = yes\n' >"$CELL_STATEDIR/http/http.conf"
	cell -q http add auth
	# shellcheck disable=SC2034 # for http_get
	url=$(cell http address)
	[ "$(says FilePaper 7/quokka.txt)" = 7/quokka.txt ]
	join 7 ada
	echo newer | cell blob put club/papers 7/quokka.txt
	[ "$(says ReadPaper 7/quokka.txt)" = '7/quokka.txt: newer' ]
	[ "$(http_get "$(says LinkPaper 7/quokka.txt)")" = newer ]
	link=$(says LinkPaper 7/quokka.txt)
	python3 -c 'import base64, sys; assert b"quokka" not in base64.urlsafe_b64decode(sys.argv[1] + "==")' "${link#*=}"
	echo scan >scan
	[ "$(http_code "$(says AskPaper 7/quokka.pdf)" -T scan)" = 201 ]
	[ "$(cell blob show --json club/papers 7/quokka.pdf | jq -r .type)" = application/pdf ]
	run -3 club ReadPaper 7/quokka.none
	[[ $output != *quokka* ]]
	run -3 club ReadPaper 8/quokka.txt
	[ "$(cell security export --json club/member:7 | jq -r '.records[] | select(.place == "bucket club/papers").id' | xargs)" = \
		'7/quokka.pdf 7/quokka.txt' ]
	cell blob delete club/papers 7/quokka.pdf
	cell call blob cell.blob.v1.Blob/Delete '{"program": "club", "bucket": "papers", "name": "8/quokka.pdf"}'
	[ "$(names club/papers)" = 7/quokka.txt ]
	until_so 30 grep -rq /.cell/blob/papers "$CELL_STATEDIR/log"
	run -1 grep -rliF -D skip quokka "$dir"

	run -0 cell security forget --yes club/member:7
	[[ $output =~ 'bucket club/papers'\ +'1  files deleted' ]]
	[[ $output == *'files of bucket club/faces'*'lacks seal_names'* && $output != *'files of bucket club/papers'* ]]
	run -3 club ReadPaper 7/quokka.txt
	run -1 club FilePaper 7/quokka.txt
	[[ $output == *forgotten* ]]
	# A new person gets the id.
	cell call club Expel '{"id": 7}'
	enrol 7 bob
	[ "$(says FilePaper 7/other)" = 7/other ]
	[ "$(names club/papers)" = 7/other ]
}

@test "a forget removes the files that were deleted or replaced before, and names what it leaves" {
	join 7 ada
	join 8 bob
	echo newer | cell blob put club/faces 7/face.txt
	echo 'face of ada, too' | cell blob put club/papers 7/scan
	cell blob delete club/papers 7/scan
	[ "$(faces ada)" = 2 ]
	run -0 cell security forget --yes club/member:7
	[ "$(faces ada) $(faces bob)" = '0 1' ]
	for place in 'live documents' 'ledger of bft' 'trained models' 'not committed'; do
		[[ $output == *'Not covered:'*"$place"* ]]
	done
	# A later deletion keeps its hour, for those who still read the file.
	cell blob delete club/faces 8/face.txt
	cell security sweep
	[ "$(faces bob)" = 1 ]
}

@test "pages of sealed names have the order of the real ones, also after puts at one time" {
	all=(7 7-a/x 7/{a,b,b/c,ba,c,d,e} 70 70/{a,b} 8/z)
	puts=()
	for name in "${all[@]}"; do
		cell blob put club/papers "$name" <<<text >/dev/null 3>&- &
		puts+=($!)
	done
	for pid in "${puts[@]}"; do wait "$pid"; done
	for limit in 1 3 20; do
		after='' seen=()
		while page=$(cell blob list --json -n $limit --after "$after" club/papers); do
			mapfile -t -O ${#seen[@]} seen < <(jq -r '.objects[].name' <<<"$page")
			after=$(jq -r .next <<<"$page")
			[ -n "$after" ] || break
		done
		[ "${seen[*]}" = "${all[*]}" ]
	done
	[ "$(names club/papers 7/b | xargs)" = '7/b 7/b/c 7/ba' ]
	[ "$(names --after 7/b club/papers 7/b | xargs)" = '7/b/c 7/ba' ]
	cell blob delete --prefix club/papers 7/
	[ "$(names club/papers 7 | xargs)" = '7 7-a/x 70 70/a 70/b' ]
}

@test "only a bucket without objects can begin or cease to seal its names" {
	declare_as() {
		cell call blob Declare "{\"program\": \"club\", \"database\": \"$database\", \"name\": \"$1\", \"subject\": \"$2\", \"seals_names\": $3}"
	}
	join 7 ada
	says FilePaper 7/one
	run -1 declare_as faces member true
	[[ $output == *'has objects, so its seal_names cannot change'* ]]
	run -1 declare_as papers member false
	run -1 declare_as papers visit true
	declare_as papers club/member true
	[ "$(cell blob get club/papers 7/one)" = text ]
	declare_as scans member true
	run -2 declare_as other '' true
}

@test "a stored name is listed and found" {
	formats=$CELL_TOP/tests/formats/blob-sealed-1
	gunzip <"$formats/keys.gz" >keys
	cell security restore keys
	cell db put club/cell_blobs <"$formats/rows.json"
	[ "$(names club/papers)" = '7/Ada Lovelace.pdf' ]
	cell blob show club/papers '7/Ada Lovelace.pdf'
}
