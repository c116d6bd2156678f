#!/usr/bin/env bats
# The keys have a backup of their own, and a restore revives nobody who is known as forgotten.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/node"
load ../s3/server
load keys

setup() {
	node_start
	cd "$BATS_TEST_TMPDIR" || return
	ada=$(sealer seal shop/customer:7 Ada)
	bob=$(sealer seal shop/customer:8 Bob)
	hash=$(sealer hash shop ada@example.org)
}
teardown() {
	[ -z "${s3:-}" ] || s3_stop
	node_stop
}

node_lose() {
	kill "$core"
	wait "$core"
	rm -r "$dir/state"
}

# restore ARGUMENT...: in place of the node; $output has what it said
restore() {
	node_lose
	run -0 cell restore "$@"
	node_run
}

is_whole() {
	opens "$bob" Bob
	prints "$hash" sealer hash shop ada@example.org
	until_so 30 is_healthy
}

@test "an older backup with today's keys shows no forgotten subject" {
	secret=$(secret_of "$dir" shop/customer:7)
	cell -q backup --keep 3 saves
	older=$(echo saves/*.tar)
	[ "$(files_with "$secret" saves)" = "$(echo saves/*.keys)" ]
	[ "$(stat -c %a saves/*.keys)" = 600 ]
	forget shop/customer:7
	cell -q backup --keep 3 saves
	[ -z "$(files_with "$secret" saves)" ]
	restore --same-node "$older"
	is_forgotten "$ada"
	is_whole

	cell -q backup --keep 3 saves
	files=(saves/*.keys)
	[ ${#files[@]} = 1 ]
}

@test "older keys revive no subject that the node or the backup knows as forgotten" {
	secret=$(secret_of "$dir" shop/customer:7)
	cell -q security backup older.keys
	forget shop/customer:7
	cell -q security restore older.keys
	is_forgotten "$ada"

	eve=$(sealer seal shop/customer:9 Eve)
	cell -q backup --keys newer.keys node.tar
	restore --keys older.keys node.tar
	[[ $output == *'older than the data'* ]]
	is_forgotten "$ada"
	[ -z "$(files_with "$secret" "$dir")" ]
	run -8 cell security keys
	cell -q security restore newer.keys
	opens "$eve" Eve
	is_whole
}

@test "a node with older keys replaces no newer key file, and keeps a new person" {
	cell -q backup --keys older.keys node.tar
	eve=$(sealer seal shop/customer:9 Eve)
	cell -q backup --keep 3 saves
	sealer seal shop/customer:10 Ann
	forget shop/customer:10
	cell -q security backup --no-keys tombstone
	restore --same-node --keys older.keys node.tar
	run -8 cell backup --keep 3 saves
	[[ $output == *'no older copy of these keys'* ]]
	run -7 cell security backup --force saves/*.keys
	cell -q security restore saves/*.keys
	opens "$eve" Eve
	run -7 cell security backup --force --no-keys saves/*.keys
	cell -q backup --keep 3 saves

	joe=$(sealer new shop/customer:10 Joe)
	run -7 cell security restore --forget tombstone
	opens "$joe" Joe
}

@test "a restore without keys says so, and its backups replace no key file" {
	cell -q backup node.tar
	mv ./*.keys elsewhere
	run -0 cell backup --verify node.tar
	[[ $output == *".keys' is missing"* ]]
	restore --same-node node.tar
	[[ $output == *".keys' is missing"*'cell security restore FILE'* ]]
	run -1 sealer open "$ada"
	[[ $output == DATA_LOSS* ]]
	run -1 sealer hash shop ada@example.org
	run -8 cell health security
	run -8 cell backup second.tar

	cell -q security accept
	is_healthy
	sealer hash shop ada@example.org
	run -8 cell backup --keys elsewhere third.tar
	[[ $output == *'no older copy of these keys'* ]]
	run -7 cell security restore elsewhere
	cell -q security restore --force elsewhere
	is_whole
}

@test "no backup leaves the keys out in silence" {
	run -8 cell backup --pipe 'cat >piped.tar'
	[[ $output == *'lacks the keys of personal data'*'--keys FILE'* ]]
	run -0 cell backup --no-keys bare.tar
	[[ $output == *'the keys of personal data'* ]]
	run -0 cell db backup tables.db
	[[ $output == *'cell security backup FILE'* ]]
	run -2 ls ./*.keys

	cell -q backup --every 1h --keys "$PWD/piped.keys" --pipe "cat >$PWD/piped.tar" --read-back "cat $PWD/piped.tar"
	has_run() { cell backup --schedule | grep -q 'is whole'; }
	until_so 30 has_run
	cell -q backup --verify piped.tar
	truncate -s -1 piped.keys
	run -1 cell backup --verify piped.tar
	[[ $output == *'cut short'* ]]
	restore bare.tar
	[[ $output == *'made without the keys of personal data'* ]]
}

@test "on S3 the keys lie beside the backups" {
	s3_start
	export AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame
	cell -q backup --keep 1 "$bucket/saves"
	cell -q backup --keep 1 "$bucket/saves"
	files=("$s3"/bucket/saves/*)
	[ ${#files[@]} = 2 ]
	restore "$bucket/saves"
	is_whole

	cell -q backup older.tar
	forget shop/customer:7
	cell -q backup --keep 1 "$bucket/saves"
	restore --same-node older.tar
	run -8 cell backup --keep 1 "$bucket/saves"
	[[ $output == *'no older copy of these keys'* ]]
}

@test "a backup on S3 from before the first key is not restored without the keys beside it" {
	s3_start
	export AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame
	cell -q backup --keep 1 "$bucket/saves"
	node_lose
	node_run
	cell -q backup "$bucket/saves/keyless.tar"
	node_lose
	run ! cell restore "$bucket/saves/keyless.tar"
	[[ $output == *'would undo their forgets'*'--keys personal-'* ]]
	cell restore --no-keys "$bucket/saves/keyless.tar"
}

@test "a backup warns if the bucket keeps versions of the key file" {
	s3_start
	export AWS_ACCESS_KEY_ID=ada AWS_SECRET_ACCESS_KEY=sesame
	save() { run -0 cell -q backup --keep 1 "$@" "$bucket/saves"; }
	save
	[[ $output != *versions* ]]
	s3_faults '403 versioning'
	save
	[[ $output == *'cannot check whether the bucket keeps versions'* ]]
	for state in Enabled Suspended; do
		echo $state >"$s3/versioning"
		save
		[[ $output == *'older versions of '*personal-*'give --keys FILE'* ]]
	done
	save --keys elsewhere.keys
	[[ $output != *versions* && -s elsewhere.keys ]]

	# Nobody reads the warning of a schedule.
	is_healthy
	run -0 cell security forget --yes shop/customer:7
	[[ $output == *"versions of $bucket/saves/personal-"* ]]
	cell -q retire security
	[ "$(cell security versions --json | jq '.files | length')" = 1 ]
	is_reported() { [[ $(cell health 2>&1) == *'cell security versions --deleted'* ]]; }
	until_so 30 is_reported
	cell security versions --deleted
	until_so 30 is_healthy
	[[ $(cell security forget --yes shop/customer:8) != *"$bucket"* ]]
}

@test "the list of key files with versions is read" {
	cp "$CELL_TOP/tests/formats/security-versions-1" "$(dirname "$(find "$CELL_STATEDIR" -name has-keys)")/versions"
	[ "$(cell security versions --json | jq -r '.files[].url')" = https://s3.example.org/saves/personal-1.keys ]
}

@test "the first formats are read" {
	formats=$CELL_TOP/tests/formats
	node_lose
	install -Dm600 "$formats/key-slots-1" "$dir/$KEY_FILE"
	node_run
	prints '2 whole, 1 forgotten' sealer check "$formats/envelopes-1"
	node_lose
	node_run
	cell -q security restore "$formats/keys-backup-1"
	prints '2 whole, 1 forgotten' sealer check "$formats/envelopes-1"
	prints c4d5d06b886878d96e95bc2b3cc8aca2 sealer hash shop ada@example.org
}
