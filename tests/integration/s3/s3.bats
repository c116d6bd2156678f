#!/usr/bin/env bats
# Backups go to an S3 that fails now and then, and come back from there.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/node"
load server

setup() {
	s3_start
	node_start
	cd "$dir"
	cell -q secret set s3 <<<ada:sesame
}
teardown() {
	s3_stop
	node_stop
}

elsewhere() { CELL_RUNDIR=$dir/new CELL_STATEDIR=$dir/new/state "$@"; }
is_unhealthy() { [[ $(cell health) == *"$1"* ]]; }

@test "a backup in parts outlasts failed requests, and is restored without a node" {
	install -D <(head -c 9M /dev/urandom) state/notes/large
	s3_faults '503 partNumber=1' 'lose partNumber=2' '200 POST.*uploadId' 'lose POST.*uploadId' 'cut bytes=0-[1-9]'
	cell -q backup --secret s3 "$bucket/a+b/node.tar"
	run -2 elsewhere cell restore --secret s3 "$bucket/a+b/node.tar"
	[[ $output == *'set AWS_ACCESS_KEY_ID'* ]]
	AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame elsewhere cell -q restore "$bucket/a+b/node.tar"
	cmp {.,new}/state/notes/large
	[ ! -s "$s3/faults" ]

	run -7 cell backup --secret s3 "$bucket/a+b/node.tar"
	s3_faults '400 partNumber=2'
	run -1 cell backup --force --secret s3 "$bucket/a+b/node.tar"
	s3_has_no_uploads
	cell -q backup --verify "$s3/bucket/a+b/node.tar"
}

@test "the end of an upload is repeated after a 200 without a result" {
	install -D <(head -c 9M /dev/urandom) state/notes/large
	s3_faults 'stop POST.*uploadId' 'blank POST.*uploadId'
	cell -q backup --secret s3 "$bucket/node.tar"
	[ ! -s "$s3/faults" ]
	cell -q backup --verify "$s3/bucket/node.tar"

	s3_faults 'stop POST.*uploadId'{,,,,}
	run -4 cell backup --secret s3 "$bucket/other.tar"
	s3_has_no_uploads
}

@test "cell spy does not show the bytes of a backup" {
	cell -q run egress
	cell spy --json egress >seen 3>&- &
	is_seen() {
		cell -q backup --force --secret s3 "$bucket/node.tar" || return
		cell -q backup --verify --secret s3 "$bucket/node.tar" || return
		grep -q Upload seen && grep -q Download seen
	}
	until_so 30 is_seen
	kill $!
	run -1 grep -c "$(head -c 6 "$s3/bucket/node.tar" | base64)" seen
}

@test "a folder keeps the last few, and gives the newest" {
	run -3 cell backup --verify --secret s3 "$bucket/saves"
	install -D /dev/null "$s3/bucket/saves/other"
	for began in 2001 2999; do
		install -D /dev/stdin "$s3/uploads/$began/xml" <<-XML
			<Upload><Key>saves/test$$-$BATS_TEST_NUMBER-a.tar</Key><UploadId>$began</UploadId>
			<Initiated>$began-01-01T00:00:00.000Z</Initiated></Upload>
		XML
	done
	for _ in 1 2 3; do
		cell -q backup --keep 2 --secret s3 "$bucket/saves/"
	done
	saves=("$s3"/bucket/saves/*)
	[ ${#saves[@]} = 3 ]
	[ "$(ls "$s3/uploads")" = 2999 ]
	run -0 cell backup --verify --secret s3 "$bucket/saves"
	[[ $output == *"newest backup there is ${saves[2]##*/}"* ]]
	touch "$s3/bucket/saves/other-20200101-000000.000.tar"
	run -2 cell backup --verify --secret s3 "$bucket/saves"
}

@test "a schedule checks its bucket first, and health names a wrong key" {
	run -2 cell backup --every 1s "$bucket"
	run -2 cell backup --every 1s --secret s3 s3://bucket
	run -1 cell backup --every 1s --secret s3 "${bucket}s"
	[[ $output == *'no such bucket'* ]]
	cell -q backup --every 1s --secret s3 "$bucket/saves"
	until_so 30 cell backup --verify --secret s3 "$bucket/saves"
	cell -q secret set s3 <<<bob:sesame
	until_so 30 is_unhealthy 'cell secret set s3'
}
