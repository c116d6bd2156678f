#!/usr/bin/env bats
# The cell blob on an S3 that fails, moves and loses objects. tests/real has a real server.
# shellcheck disable=SC2154 # the libraries set them

load ../blob/suite
load server

setup() {
	s3_start
	node_start
	album_run
	put old 'on the disk'
	cell -q secret set s3 --cell blob <<<ada:sesame
	cell blob s3 --secret s3 "$bucket/a"
	put new 'on S3'
}
teardown() {
	s3_stop
	node_stop
}

@test "no change of the setting leaves an object behind" {
	[ "$(cat "$s3"/bucket/a/contents/*)" = 'on S3' ]
	refused 'cell blob s3 --off' cell blob s3 "$bucket/b"
	cell blob s3 --off
	put later text
	[ "$(s3_count a)" = 1 ]
	refused 'album/photos/new would be lost' cell blob s3 "$bucket/b"
	refused 'album/photos/new would be lost' cell blob s3 --forget
	[ "$(get new)" = 'on S3' ]
	mv "$s3"/bucket/a/contents "$s3"/bucket/b
	cell blob s3 "$bucket/b"
	[ "$(get old), $(get new)" = 'on the disk, on S3' ]
	cell blob s3 --forget --force
	refused 'lost: album/photos/new' cell blob repair

	# A setting in format 1. Without its secret, blob sends nothing to its URL.
	install -m 644 "$CELL_TOP/tests/formats/blob-s3-1" "$(state)/s3"
	[ "$(cell call --json blob Show | jq -c '[.url, .secret, .off]')" = '["https://s3.test/b","absent",true]' ]
}

@test "health names a wrong key, a wrong clock and a damaged object, until each is mended" {
	cell -q secret set s3 <<<bob:sesame
	refused 'refuses the key' put more text
	health_says 'cell secret set s3'
	[ "$(get old)" = 'on the disk' ]
	cell -q secret set s3 <<<ada:sesame
	until_so 30 cell health blob
	echo RequestTimeTooSkewed >"$s3/error"
	run -8 cell blob s3
	health_says clock
	rm "$s3/error"
	file=$(echo "$s3"/bucket/a/contents/*)
	printf 'on S4' >"$file"
	refused 'damaged on S3' get new
	until_so 30 health_says 'without a whole copy: 1'
	printf 'on S3' >"$file"
	cell blob repair --verify
	cell health blob
}

@test "a check deletes the probe of a killed one, but none that may be in use" {
	s3_faults 'hang DELETE./bucket/a/cell-check'
	cell blob s3 3>&- &
	until_so 60 test ! -s "$s3/faults"
	node_kill blob
	wait $! || true
	cd "$s3/bucket/a"
	probes=(cell-check-*)
	IFS=- read -r _ _ time random <<<"${probes[0]}"
	printf -v old 'cell-check-%012d-%s' $((10#$time - 3700)) "$random"
	printf -v recent 'cell-check-%012d-%s' $((10#$time - 1800)) "$random"
	touch "$old" "$recent" cell-check-0.tar
	until_so 30 cell blob s3
	[ ! -e "$old" ]
	ls "$recent" cell-check-0.tar
}

@test "transfers outlast the death of egress, and no put leaves parts behind" {
	head -c 9M /dev/urandom >film
	for victim in egress blob command; do
		s3_faults 'hang partNumber=2'
		cell blob put album/films $victim film 3>&- &
		until_so 60 test ! -s "$s3/faults"
		if [ $victim = command ]; then kill -9 $!; else node_kill $victim; fi
		wait $! || [ $victim != egress ]
		until_so 30 s3_has_no_uploads
	done
	s3_faults {cut,500,cut,cut,lose,cut,cut}' GET./bucket/a/contents'
	cell blob get album/films egress | cmp - film
	[ ! -s "$s3/faults" ]
	until_so 30 prints '' files s3-parts
}

@test "a restore brings back the disk's objects, and says what holds for those on S3" {
	put gone text
	cell -q backup "$dir/node.tar"
	cell blob delete album/photos gone
	cell blob collect
	kill "$core"
	wait "$core"
	rm -r "$CELL_STATEDIR" "$CELL_RUNDIR/blob.cell.d"
	run -0 cell restore "$dir/node.tar"
	[[ $output == *'warning: the backup lacks the contents of objects on S3'* ]]
	node_run
	[ "$(get old), $(get new)" = 'on the disk, on S3' ]
	cell blob delete album/photos new
	refused 'after a restore' cell blob collect
	[ "$(s3_count a)" = 1 ]
	run -8 cell blob s3
	eval "${output##*run on *: }"
	refused 'lost: album/photos/gone' cell blob repair
	cell blob collect
	[ "$(s3_count a)" = 0 ]
}
