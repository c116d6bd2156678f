#!/usr/bin/env bats
# Objects and backups on SeaweedFS, which checks our signatures. rclone reads what we wrote.
# The server and the node share a network namespace that has only a loopback device.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/integration/blob/suite"

rclone() {
	$NODE_IN env -i PATH="$PATH" rclone -q --config '' --s3-provider SeaweedFS --s3-endpoint "$server" \
		--s3-access-key-id ada --s3-secret-access-key 'se/sa+me' "$@"
}

setup_file() {
	export weed NODE_IN server=http://127.0.0.1:8333
	cd "$BATS_FILE_TMPDIR" || return
	echo '{"identities": [{"name": "ada", "actions": ["Admin"],
		"credentials": [{"accessKey": "ada", "secretKey": "se/sa+me"}]}]}' >keys.json
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=s3 \
		-addext 'subjectAltName=DNS:*.s3.localhost' -keyout key.pem -out s3.pem
	unshare --net sh -ec 'ip link set lo up; : >ready; exec "$@"' sh env -i PATH="$PATH" \
		weed -logdir . server -dir . -ip 127.0.0.1 -ip.bind 127.0.0.1 -master.telemetry=false -volume.max 100 \
		-filer.localSocket filer.sock -s3 -s3.localSocket s3.sock -s3.config keys.json -s3.domainName s3.localhost \
		-s3.port.https 8443 -s3.key.file key.pem -s3.cert.file s3.pem >log 2>&1 3>&- &
	weed=$!
	until_so 30 test -e ready
	NODE_IN="nsenter --net --target $weed"
	until_so 120 rclone copy keys.json :s3:shop
}
teardown_file() { kill -9 "$weed"; }

setup() {
	node_start
	cd "$dir"
	cell -q secret set s3 --cell blob <<<'ada:se/sa+me'
}
teardown() { node_stop; }

contents() { rclone lsf :s3:shop/suite/contents | wc -l; }
uploads() { rclone backend list-multipart-uploads :s3:shop | jq '.shop | length'; }

# peak_kib CELL: fails if the process is only its sandbox
peak_kib() {
	local pid
	pid=$(node_pids "$1")
	[ "$(cat "/proc/$pid/comm")" = "$1" ] || return
	awk '$1 == "VmHWM:" { print $2 }' "/proc/$pid/status"
}

@test "the suite of blob passes, and rclone reads each object" {
	refused 'no such bucket' cell blob s3 --secret s3 "$server/shpo"
	cell -q secret set wrong --cell blob <<<ada:open
	refused 'cell secret set wrong' cell blob s3 --secret wrong "$server/shop"
	cell blob s3 --secret s3 "$server/shop/suite"
	album_run
	suite_all
	[ -z "$(files contents)" ]
	diff <(rclone hashsum sha256 --download :s3:shop/suite/contents | cut -d' ' -f1 | sort) \
		<(for bucket in photos films; do cell blob list album/$bucket --json; done | jq -r '.objects[].sha256' | sort)
	cell health
}

@test "signed addresses carry an object through the door, whole and in ranges" {
	load "$CELL_TOP/tests/integration/blob/links"
	curl() { $NODE_IN curl "$@"; }
	cell blob s3 --secret s3 "$server/shop/door"
	links_start
	seq 400000 >lines
	[ "$(put lines lines)" = 201 ]
	rclone cat :s3:shop/door/contents | cmp - lines
	http_get "$(down lines)" -f | cmp - lines
	http_get "$(down lines)" -f -r -9 | cmp - <(tail -c 9 lines)
}

@test "a large object takes under 32 MiB, and the parts of a killed put are aborted" {
	cell blob s3 --secret s3 "$server/shop/large"
	album_run
	stream() { openssl enc -aes-128-ctr -pbkdf2 -nosalt -k film </dev/zero 2>/dev/null | head -c "${LARGE:-2G}"; }
	stream | cell blob put album/films large
	# This reader pauses for longer than one request to S3 may take.
	cell blob get album/films large | { sleep 65; cmp - <(stream); }
	rclone cat :s3:shop/large/contents | cmp - <(stream)
	blob=$(peak_kib blob)
	egress=$(peak_kib egress)
	echo "# peak KiB: blob $blob, egress $egress" >&3
	[ $((blob + egress)) -lt 32768 ]

	exec {put}> >(cell blob put album/films killed 3>&-)
	head -c 12M /dev/zero >&$put
	until_so 60 prints 1 uploads
	node_kill blob
	exec {put}>&-
	until_so 60 prints 0 uploads
}

@test "backups go by HTTPS to a bucket in the host's name, and a new machine restores the newest" {
	url='https://shop.s3.localhost:8443/a+b=c?style=host&region=fra1'
	refused 'egress/authorities' cell backup --keep 2 --secret s3 "$url"
	install -Dm 644 -t state/egress/authorities "$BATS_FILE_TMPDIR/s3.pem"
	for size in 1 2 20M; do
		install -D <(head -c $size /dev/urandom) state/notes/note
		cell -q backup --keep 2 --secret s3 "$url"
	done
	rclone copy :s3:shop/a+b=c saves
	saves=(saves/*)
	[ ${#saves[@]} = 2 ]
	cell -q backup --verify "${saves[1]}"
	$NODE_IN env -u AWS_SESSION_TOKEN AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY='se/sa+me' \
		AWS_CA_BUNDLE="$BATS_FILE_TMPDIR/s3.pem" CELL_RUNDIR="$dir/new" CELL_STATEDIR="$dir/new/state" cell restore "$url"
	cmp {.,new}/state/notes/note
}
