#!/usr/bin/env bats
# The objects of three servers go into a backup on S3 while they change, and come back.
# shellcheck disable=SC2154 # the libraries set them

load mesh
load ../blob/suite
load ../s3/server

setup() {
	s3_start
	servers_new 1 2 3
	dir=${home[1]} album_run '/blob::bucket/s/)]]/, database = "raft")]]/'
	cd "$BATS_TEST_TMPDIR"
	cell -q secret set s3 --cell blob <<<ada:sesame
	for i in {1..12}; do
		echo "text $i" | mesh_on $((1 + i % 3)) cell blob put album/photos "$i"
	done
}
teardown() {
	touch "$BATS_TEST_TMPDIR/enough"
	s3_stop
	mesh_stop
}

# Each round frees the content that a snapshot of the round before names.
churn() {
	until [ -e enough ]; do
		date +%N | cell blob put album/photos busy
		cell blob collect 2>>collect.log || true
	done
}

counts() { cell blob repair --verify --json | jq -c '[.objects, .single, .lost]'; }

@test "each content is saved once, and all come back, also on fewer servers" {
	echo first | cell blob put album/photos busy
	churn >/dev/null 3>&- &
	churner=$!
	# The backup waits for this lock before it saves the tables.
	exec {lock}>>"${home[1]}/state/celldb/outbox.pause"
	flock $lock
	mesh_on 3 cell -q backup --mesh --secret s3 "$bucket/mesh.tar" 3>&- &
	until_so 60 grep -qs 'a backup of' collect.log
	flock -u $lock
	wait $!
	touch enough
	wait $churner
	tar -xOf "$s3/bucket/mesh.tar" nodes | tar -it | grep '/contents/../.' | sort >saved
	[ "$(wc -l <saved)" -ge 13 ]
	[ -z "$(uniq -d saved)" ]

	servers_lose 1 2 3
	servers_new 4 5
	AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame cell restore --without "@${name[1]}" "$bucket/mesh.tar"
	for i in {1..12}; do
		[ "$(cell blob get album/photos "$i")" = "text $i" ]
	done
	until_so 60 prints '[13,0,0]' counts
}

# copies TEXT: the files of that object on all servers
copies() { grep -rlaF "$1" "${home[@]/%//state/blob.shipped/contents}"; }

@test "a backup without an object's bytes fails and replaces none, and an older one has them" {
	{ echo precious; head -c 600000 /dev/urandom; } >large
	cell blob put album/photos large large
	cell -q backup --mesh --keep 1 saves
	good=$(echo saves/*)
	# One of the three has no copy.
	for node in 1 2 3; do
		[[ $(copies precious) == *"${home[node]}/"* ]] || break
	done
	run -8 mesh_on "$node" cell backup node.tar
	[[ $output == *'incomplete: it lacks the bytes of '*'add --mesh'* ]]

	echo recent | cell blob put album/photos recent
	copies recent | xargs rm
	for file in $(copies precious); do damage "$file" 300000; done
	run -8 cell backup --mesh --keep 1 saves
	[[ $output == *'lacks the bytes of 2 objects of album'* ]]
	run -8 cell backup --verify saves/*.incomplete.tar
	[[ $output != *'is whole'* ]]
	run -8 cell backup --mesh --force "$good"
	run -8 cell backup --mesh --force --secret s3 "$bucket/mesh.tar?style=path"
	[ "$(ls "$s3/bucket")" = mesh.incomplete.tar ]

	echo changed | cell blob put album/photos 1
	refused 'cell restore --objects FILE' cell blob repair
	run -8 cell restore --objects "$good"
	[[ $output == *'restored: 1'*'lacks 1 '*album/photos/recent* ]]
	mesh_on 2 cell blob get album/photos large | cmp - large
	[ "$(cell blob get album/photos 1)" = changed ]
	cell blob delete album/photos recent
	until_so 60 prints '[13,0,0]' counts
	cell -q backup --mesh --keep 1 saves
	[ "$(find saves -type f | wc -l)" = 1 ]
}

@test "a backup leaves out damaged copies that nobody has read yet" {
	for file in $(files); do damage "$file" 0; done
	cell -q backup --mesh mesh.tar
	run -1 grep -c 'bit rot!' mesh.tar
	[ "$(tar -xOf mesh.tar nodes | tar -it | grep -c '/contents/../.')" = 12 ]

	# Repairs try to fetch the same contents meanwhile.
	until [ -e enough ]; do cell blob repair || true; done >/dev/null 2>&1 3>&- &
	for _ in {1..10}; do
		for folder in "${home[@]}"; do rm -f "$folder"/state/blob.shipped/contents/*/*; done
		cell -q restore --objects mesh.tar
	done
	touch enough
	wait $!
	until_so 60 prints '[12,0,0]' counts
}

@test "health names each server that lacks the setting for S3, and its advice works" {
	run -0 cell blob s3 --secret s3 "$bucket/objects?region=fra1&style=path"
	[[ $output == *'warning: the servers'* ]]
	echo text | cell blob put album/photos new
	for node in 2 3; do
		until_so 60 mesh_on $node health_says "run on ${name[node]}: cell blob s3"
		run -8 mesh_on $node cell blob s3
		mesh_on $node sh -c "${output##*run on *: }"
		[ "$(mesh_on $node cell blob get album/photos new)" = text ]
	done
	[ "$(s3_count objects)" = 1 ]
	until_so 60 all_healthy

	# A server that joins a restored mesh must not delete the original's objects.
	rm "${home[2]}/state/blob.shipped/s3-confirmed"
	refused "if the original is gone, run on ${name[2]}" cell blob s3
	cell blob delete album/photos new
	refused 'after a restore' cell blob collect
}
