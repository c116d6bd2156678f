#!/usr/bin/env bats
# Buckets on one node: faults, rights, and changes of the program.
# shellcheck disable=SC2154 # the helpers set them

load suite
load "$CELL_TOP/tests/lib/follow"

setup() { node_start; }
teardown() {
	[ -z "${small:-}" ] || umount -l "$small"
	node_stop
}

has_incoming() { [ -n "$(files incoming)" ]; }

@test "a put that is cut off leaves the old object, and no file" {
	album_run
	echo old | cell blob put album/films one
	mkfifo pipe
	for victim in caller blob; do
		cell blob put album/films one pipe 3>&- &
		exec {pipe}>pipe
		head -c 3M /dev/zero >&"$pipe"
		until_so 30 has_incoming
		[ "$(cell blob get album/films one)" = old ]
		if [ $victim = blob ]; then node_kill blob; else kill -9 $!; fi
		exec {pipe}>&-
		if wait $!; then false; fi
		until_so 30 prints old cell blob get album/films one
		until_so 30 prints '' files incoming
	done
	[ "$(contents)" = 1 ]
}

@test "a full disk refuses a put, and the advice makes room" {
	mkdir -p "$(state)"
	mount -t tmpfs -o size=74M tmpfs "$(state)" 2>/dev/null || skip "no small disk: for root only"
	small=$(state)
	album_run
	head -c 6M /dev/urandom >film
	cell blob put album/films one film
	refused 'is full' cell blob put album/films one <(head -c 6M /dev/zero)
	[ -z "$(files incoming)" ]
	run ! dd if=/dev/zero of="$small/other" bs=1M
	refused 'is full' put a text
	health_says 'is full'
	node_kill blob
	until_so 30 cell blob show album/films one
	cell blob get album/films one | cmp - film
	cell blob delete album/films one
	advice 'blob collect'
	rm "$small/other"
	cell blob put album/films two film
	cell health blob
}

@test "damage to the only copy is an error, and health names the way out" {
	album_run
	head -c 1M /dev/urandom >film
	cell blob put album/films one film
	damage "$(files)" 600000
	refused 'lost or damaged' album Copy '"name": "one", "text": "two"'
	cell blob get album/films one --length 512K | cmp - <(head -c 512K film)
	until_so 30 health_says 'without a whole copy: 1'
	run -8 cell blob repair
	[[ $output == *'lost: album/films/one'* ]]
	cell blob put album/films one film
	cell blob repair
	cell health blob
	cell blob collect
	[ "$(contents)" = 1 ]
}

@test "another cell gets only what the bucket grants" {
	album_run
	put a mine
	echo film | cell blob put album/films one
	album_run 's/\(bucket("[a-z]*"\).*/\1, of = "album")]];/' guest
	[ "$(program=guest get a)" = mine ]
	[ "$(program=guest album List)" = 'a;' ]
	program=guest refused 'writers = ["guest"]' put a theirs
	program=guest refused 'writers = ["guest"]' album Drop '"name": "a"'
	program=guest refused 'readers = ["guest"]' album Copy '"name": "one", "text": "two"'

	cell -q retire album
	album_run 's/readers/writers/'
	program=guest put a theirs
	[ "$(get a)" = theirs ]

	album_run '' other
	program=other refused 'has no object' get a
}

@test "health tells of a renamed or dropped bucket that has objects" {
	album_run
	put a mine
	echo film | cell blob put album/films one
	cell -q retire album
	album_run 's/photos/shots/g'
	until_so 30 health_says 'no longer declares the bucket photos'
	[ "$(bucket photos .readers)" = '[]' ]
	run -0 cell blob
	[[ $output == *'no longer declares the bucket photos'*' SIZE  MAX '* ]]
	run -8 cell health blob
	advice 'blob delete'
	until_so 30 cell health blob
	[ -z "$(bucket photos .name)" ]

	cell -q retire album
	album_run 's/\(bucket("[a-z]*"\).*/\1, of = "other")]];/'
	until_so 30 health_says 'no longer declares the bucket films'
	cell -q retire album
	album_run
	until_so 30 cell health blob
	[ "$(cell blob get album/films one)" = film ]
}

@test "objects follow a renamed program and a moved table, and outlast a dropped one" {
	album_run
	put "$(printf '%0384d' 0)" longest
	album Fill '"name": "p", "length": 300'
	cell -q forget album
	cp -r "$dir/album" "$dir/gallery"
	rm "$dir"/gallery/album*
	album_build '' gallery
	refused 'cell db rename' cell run .
	advice 'db rename'
	cell blob collect --uncommitted
	cell -q run .
	[ "$(program=gallery get p299)" = p299 ]

	cell -q retire gallery
	album_build "$local_table" gallery
	refused 'database = "raft"' cell run .
	advice 'db replicate'
	cell -q run .
	[ "$(program=gallery get p7)" = p7 ]
	[ "$(objects)" = 301 ]
	[ "$(cell blob orphans --delete --json | jq .objects)" = 0 ]

	cell -q forget gallery
	cell db drop --force gallery/cell_blobs
	cell blob collect --uncommitted
	[ "$(cell blob orphans --json | jq .objects)" = 301 ]
	[ "$(contents)" = 301 ]
	cell blob orphans --delete
	[ "$(contents)" = 0 ]
}

@test "the first advice renames a program with a raft table, a job and a bucket" {
	skip_if_sanitized
	compile_by_make
	cd "$dir"
	cell -q new album
	cd album
	rm ./*.c test.sh
	cat "$BATS_TEST_DIRNAME/album.c" - >main.c <<-'E'
		struct [[cell::message, db::crud, db::table(replicate = "raft"), search::index]] note {
			[[db::key]] uint64_t id;
			[[search::text]] const char *text;
		};
		[[jobs::task]] static int tidy(struct cell_call *, const struct reply *) { return 0; }
	E
	cell build --fix
	# The numbers of the columns now differ from their order.
	sed -i 's/uint64_t id;/& const char *title;/' main.c
	cell build
	cell -q run .
	put a mine
	cell db put album/note id=1 title=above text=below
	mv album.cell gallery.cell
	sed -i s/album/gallery/ gallery.cell main.c
	run ! cell build
	advice 'db rename'
	cell build
	cell -q run .
	[ "$(program=gallery get a)" = mine ]
	[ "$(program=gallery album GetNote '"id": 1')" = below ]
	until_so 30 cell health
}

@test "the cell's methods alone are enough, and C does not hide their objects" {
	cell call blob Declare '{"program": "album", "name": "photos"}'
	key='{"program": "album", "bucket": "photos", "name": "a"}'
	cell call blob Put <<<"{\"upload\": {\"key\": $key}, \"data\": \"aGk=\", \"isLast\": true}"
	[ "$(cell call blob Get "{\"key\": $key}" | jq -r '.data // empty')" = aGk= ]
	[ "$(cell call blob Stat "$key" | jq .content)" = null ]
	refused 'only the cell blob' cell call blob Peer.Verify
	album_build
	refused 'has objects whose names' cell run .
	advice 'blob forget'
	cell -q run .
	put a new
	[ "$(cell blob get album/photos a)" = new ]
}

@test "a cell in Python uses a bucket" {
	/usr/bin/python3 -c 'import google.protobuf' 2>/dev/null || skip "python3-protobuf is not installed"
	mkdir "$dir/pages"
	cd "$dir/pages"
	cp -r "$BATS_TEST_DIRNAME/pages.py" "$CELL_TOP/clients/python/src/cell" .
	cell generate blob --language python --output blob_api.py
	cell generate greeter --language python --output greeter_api.py
	printf '%s\n' '[cell]' 'language = python' 'exec = /usr/bin/python3 pages.py' '[uses]' 'blob = app' \
		'[sandbox]' 'files = pages.py blob_api.py greeter_api.py cell' >pages.cell
	cell run .
	program=pages album Greet '"name": "Eve"'
	[ "$(program=pages album Greet '"name": "Ada"')" = 'Hello, Ada: 10' ]
	program=pages refused 'at most 16 bytes' album Greet '"name": "Ada Lovelace"'
	[ "$(bucket pages '[.objects, .is_undeclared]')" = '[1,false]' ]
}

# It has an object, a deleted one and a put that was rolled back, all of long ago.
@test "the first format is read, and its old contents are collected unasked" {
	album_run
	cell -q retire blob
	cell db put album/cell_blobs <"$CELL_TOP/tests/formats/blob-1/rows.json"
	cp -r "$CELL_TOP"/tests/formats/blob-1/{contents,programs} "$(state)"
	[ "$(get kept)" = 'a photo' ]
	refused 'as requested' put recent text '"fails": true'
	cell blob repair --verify
	until_so 30 prints 2 contents
	[ "$(get kept)" = 'a photo' ]
}

@test "the examples of the manual work, also under cell test" {
	skip_if_sanitized
	compile_by_make
	cd "$dir"
	cell -q new notes
	cd notes
	rm ./*.c test.sh
	blocks blob-macros.7 EXAMPLES >notes.c
	cat >test.c <<-'E'
		#include <cell/blob.h>

		[[blob::bucket("pages", max = "1M")]];

		int main(void)
		{
			struct cell_call *call = cell_open("test");
			struct cell_blob page;
			int err = pages_put(call, "a", "text", 4, NULL) ?: pages_get(call, "a", &page);

			return cell_exit(call, err);
		}
	E
	cell build --fix
	cell test
	cell -q run .
	follow cell-blob.1 EXAMPLES
	cell telemetry metrics | grep -E '^cell_blob_written_bytes_total.* 6$'
}
