#!/usr/bin/env bats
# cell health --mesh, with and without --redundancy. Commands go to the first node.

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/deploy"
load "$CELL_TOP/tests/lib/clock"
load "$CELL_TOP/tests/lib/etcd"
load "$CELL_TOP/tests/lib/servers"

setup() { cd "$BATS_TEST_TMPDIR" || return; }

teardown() {
	replicas_resume
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cell health --mesh --redundancy || true
	[ -z "${disk:-}" ] || umount -l "$disk"
	[ -z "${etcd_dir:-}" ] || etcd_stop
	mesh_stop && clock_stop
}

# is CHECK RESULT [TEXT]: now, with a reason that has TEXT. That finding is left in a file.
is() {
	cell health --mesh --redundancy --json >verdict || [ $? = 8 ] || return
	jq -e --arg check "$1" --arg result "$2" --arg text "${3:-}" '.checks[] |
		select(.check == $check and .result == $result) |
		if $text == "" then . else first(.findings[] | select(.reason | contains($text))) end' \
		verdict >finding
}
becomes() { until_so 40 is "$@"; }

# obey [FOLDER]: run the command in that finding's remedy, on its node
obey() {
	local number remedy
	number=$(jq -r '.node[4:5]' finding)
	remedy=$(jq -r .remedy finding | grep -o 'cell [^`]*' | head -1)
	(cd "${1:-.}" && mesh_on "$number" sh -c "$remedy")
}

# save I FILE [OPTION...]: node I pipes a backup into FILE
save() { mesh_on "$1" cell -q backup --pipe "cat >'$PWD/$2'" --read-back "cat '$PWD/$2'" "${@:3}"; }

@test "the remedies make three nodes redundant, and a lost node ends that" {
	mesh_start 3 "deployers = node1-$$ node2-$$ node3-$$" "observers = *"
	consensus_start 2
	shop_at 1
	becomes voters failed "is on 2 nodes, and needs 2"
	obey
	shop_version one
	cell deploy "$shop" --node "${name[1]}"
	becomes instances failed "the cell shop is only on"
	obey "$shop"
	becomes instances passing
	cell scale shop 1
	becomes instances failed "the cell shop is only on"
	obey
	echo 1234 | cell secret set pin
	cell retire secret
	becomes secrets failed "the secret pin is only on ${name[1]}"
	obey
	cp "$CELL_TOP/tests/formats/last-backup-1" "${home[2]}/state/nucleus/last-backup"
	for text in "hours old" "no backup" "no backup"; do
		becomes backup failed "$text"
		# Each node needs a file of its own.
		obey "$(mktemp -d -p .)"
	done
	until_so 40 cell health --mesh --redundancy

	mesh_kill 3
	becomes nodes failed "it is down"
	becomes voters failed "is on 2 nodes"
	becomes links failed "no link to ${name[3]}"
	is backup unknown
	run -8 cell health --mesh --redundancy
	[[ $output == *"not safe to lose a node"* ]]
	mesh_again 3
	until_so 60 cell health --mesh --redundancy
}

@test "the mesh key is on one node, so it needs a backup" {
	mesh_up 1
	until_so 40 cell health nucleus
	cell -q backup first.tar
	is backup passing
	cell mesh create
	is backup failed "only this node has the mesh key"
	obey
	is backup passing
	cp "$CELL_TOP/tests/formats/last-backup-2" "${home[1]}/state/nucleus/last-backup"
	is backup failed "hours old"
}

@test "a new schedule names the one that it replaces" {
	mesh_up 1
	run -0 cell -q backup --every 6h --keep 30 "$PWD/first"
	[[ $output != *replaces* ]]
	run -0 cell -q backup --every 1d "$PWD/second"
	[[ $output == *"replaces the node's schedule"* ]]
	sh -c "$(sed -n 's/.*to get that back, run: //p' <<<"$output")"
	[[ $(cell backup --schedule) == "every 6h: "*--keep=30*/first* ]]
}

@test "a scheduled backup that has vanished is no backup" {
	mesh_start 2 "observers = *"
	until_so 40 mesh_on 1 cell health nucleus
	until_so 40 mesh_on 2 cell health nucleus
	mesh_on 1 cell -q backup first.tar
	export CELL_RUNDIR=${home[1]}/run CELL_STATEDIR=${home[1]}/state
	mesh_on 2 cell -q backup --every 1d "$PWD/saves"
	becomes backup passing
	rm -r saves
	is backup failed "the last backup is lost"
	# The next try fails, and the record of the lost backup is still fresh.
	mesh_on 2 cell -q backup --every 1d --pipe false
	becomes backup failed "the last backup has failed"
	mesh_on 2 cell -q backup --every 1d "$PWD/saves"
	becomes backup passing
}

@test "a backup that is piped or has left its place is unknown until it is read back" {
	mesh_up 1
	until_so 40 cell health nucleus
	cell -q backup node.tar
	is backup passing
	mv node.tar away.tar
	is backup unknown "no longer at '$PWD/node.tar'"
	cell health
	run -1 cell backup --read-back 'head -c 512 away.tar'
	is backup unknown
	cell backup --read-back cat <away.tar
	is backup passing

	cell -q backup node.tar
	: >node.tar
	is backup unknown "no longer at"
	cell -q backup --pipe 'cat >/dev/null'
	is backup unknown "not verified"
	cell -q backup --pipe 'cat >node.tar' --read-back 'cat node.tar'
	is backup passing

	cell -q backup --every 1d saves
	until_so 30 sh -c 'cell backup --schedule | grep "is whole"'
	cell -q backup --every 0
	is backup passing
	rm -r saves
	is backup unknown "no longer at"
	cell -q backup --force node.tar
	is backup passing
}

@test "a backup does not count once another of the same size lies in its place" {
	mesh_up 1
	until_so 40 cell health nucleus
	cell -q backup other.tar
	cell -q backup node.tar
	cp node.tar copy.tar
	mv copy.tar node.tar
	is backup passing
	truncate --reference node.tar other.tar
	mv other.tar node.tar
	is backup unknown "no longer at"
}

@test "a backup without a server does not hide the loss of that server's last one" {
	servers_start 3
	cell -q backup --mesh mesh.tar
	cell -q backup --mesh --without "@${name[3]}" --force mesh.tar
	is backup failed "the last one that has ${name[3]}"

	cell -q backup --mesh --force mesh.tar
	mesh_on 2 cell -q backup --mesh --without "@${name[3]}" other.tar
	becomes backup passing
	mv mesh.tar away.tar
	is backup unknown "that has ${name[3]} is no longer at '$PWD/mesh.tar'"
	cell backup --read-back 'cat away.tar'
	is backup passing

	cell -q backup --mesh mesh.tar
	mesh_on 2 cell -q backup --mesh --force other.tar
	rm mesh.tar
	is backup passing

	local piped=(--mesh --pipe "cat >'$PWD/piped.tar'" --read-back "cat '$PWD/piped.tar'")
	cell -q backup "${piped[@]}"
	mesh_on 2 cell -q backup "${piped[@]}" --without "@${name[3]}"
	is backup failed "the last one that has ${name[3]}"
	mesh_on 2 cell -q backup "${piped[@]}"
	is backup passing
}

@test "a server knows that it overwrites a backup which another has made" {
	local piped=(--pipe "sh '$PWD/upload'" --read-back "cat '$PWD/piped.tar'")
	upload_does() { echo "cat >'$PWD/piped.tar'; $1" >upload; }
	servers_start 3
	upload_does true
	cell -q backup --mesh "${piped[@]}"
	cp piped.tar whole.tar
	upload_does false
	run ! mesh_on 2 cell -q backup --mesh "${piped[@]}"
	is backup failed "same place"
	for i in 1 2 3; do
		jq -e --arg node "${name[i]}" 'any(.checks[].findings[]?; .node == $node and (.reason | contains("same place")))' verdict
		mesh_on "$i" cell backup --read-back 'cat whole.tar'
	done
	is backup passing

	upload_does "until [ -e '$PWD/go' ]; do sleep 0.1; done"
	cell -q backup --mesh "${piped[@]}" 3>&- &
	becomes backup unknown "now goes to the place"
	touch go
	wait $!
	is backup passing

	upload_does true
	mesh_on 3 cell -q backup "${piped[@]}"
	is backup failed "same place"

	mesh_on 3 cell -q backup --mesh "${piped[@]}"
	is backup passing
	cell -q backup --mesh --without "@${name[3]}" "${piped[@]}"
	is backup failed "the last one that has ${name[3]}"
}

@test "a node's backup is in doubt once another node has used its command" {
	servers_start 3
	for i in 1 2 3; do save "$i" "$i.tar"; done
	is backup passing

	save 1 shared.tar
	# The first server is not there to see it.
	mesh_down 1
	save 2 shared.tar
	mesh_again 1
	becomes backup unknown "a backup of ${name[2]} went to the same"
	[ "$(jq -r .node finding)" = "${name[1]}" ]
	# The second server's new place does not bring the first one's backup back.
	save 2 2.tar
	is backup unknown "a backup of ${name[2]} went to the same"
	save 1 1.tar
	becomes backup passing

	run ! mesh_on 2 cell -q backup --pipe "cat >'$PWD/3.tar'" --read-back false
	is backup unknown "a backup of ${name[2]} went to the same"
	[ "$(jq -r .node finding)" = "${name[3]}" ]

	mesh_on 3 cell -q backup --pipe 'cat >node.tar' --read-back 'cat node.tar'
	is backup passing
	# It has the hash of that command, and a time in the year 2100.
	cp "$CELL_TOP/tests/formats/backup-last-sent-1" "${home[1]}/state/backup.shipped/last-sent@1"
	is backup unknown "a backup of ${name[1]} went to the same"
}

@test "a node's backup stays in doubt when the mesh's goes elsewhere, or the other node goes" {
	servers_start 3
	save 1 shared.tar
	save 2 shared.tar --mesh --without "@${name[1]}"
	save 2 mesh.tar --mesh --without "@${name[1]}"
	is backup unknown "a backup of the mesh went to the same"
	[ "$(jq -r .node finding)" = "${name[1]}" ]

	save 1 1.tar
	is backup passing
	save 3 1.tar
	mesh_down 3
	rm -r "${home[3]}/state"
	mesh_on 3 cell -q restore --same-node 1.tar
	mesh_again 3
	servers_at 1
	# The restored node has no backup on record.
	becomes backup failed "${name[3]} has joined, left or been restored"

	save 1 1.tar
	save 3 1.tar
	saved=$SECONDS
	mesh_down 3
	until_so 5 eval '((SECONDS > saved + 1))'
	servers_remove 3 1 2
	becomes backup unknown "${name[3]} has joined, left or been restored"
	for i in 1 2; do save "$i" "$i.tar"; done
	save 1 mesh.tar --mesh
	becomes backup passing
}

@test "a backup from before a restore does not count" {
	servers_start 3
	cell -q backup --mesh mesh.tar
	is backup passing
	cell -q restore mesh.tar
	becomes backup failed "from before the restore"
	until_so 60 obey
	is backup passing
}

@test "a backup is in doubt once one of its servers has left the mesh" {
	servers_start 3
	mesh_on 3 cell -q backup --mesh mesh.tar
	mesh_down 3
	servers_remove 3 1 2
	becomes backup unknown "${name[3]} has left"
	until_so 60 obey
	is backup passing
}

@test "a piped backup is in doubt once its upload was killed, or a read-back has failed" {
	local piped=(--pipe 'sh upload' --read-back 'cat piped.tar')
	mesh_up 1
	until_so 40 cell health nucleus
	echo 'cat >piped.tar' >upload
	cell -q backup "${piped[@]}"
	is backup passing
	run -1 cell backup --read-back 'cat gone.tar'
	is backup unknown "not verified"
	cell backup --read-back 'cat piped.tar'
	is backup passing

	# shellcheck disable=SC2016 # for that shell
	echo ': >piped.tar; kill -9 "$(cat pid)"' >upload
	run -137 sh -c 'echo $$ >pid; exec cell backup "$@"' - "${piped[@]}"
	is backup failed "same place"
}

@test "the node that has led a backup of the mesh answers for its file" {
	servers_start 3
	cell -q backup --mesh mesh.tar
	becomes backup passing
	rm mesh.tar
	is backup unknown "no longer at"
	# This one has no other server.
	cell -q backup node.tar
	is backup unknown "mesh.tar"
	mesh_on 2 cell -q backup --mesh other.tar
	is backup passing
}

@test "servers that form have no voters to spare, until the third has its vote" {
	mesh_up 1
	cell -q disable consensus
	cell -q init --server "${ip[1]}"
	becomes voters failed "no consensus cluster yet"
	obey
	mesh_up 2
	servers_join 2
	becomes voters failed "is on 2 nodes, and needs 2"
	mesh_up 3
	servers_join 3
	until_so 60 servers_vote 1 3
	becomes voters passing
}

@test "a node is unknown until it lets us observe, and then its faults count" {
	mesh_start 2
	shop_at 1
	run -2 cell health --redundancy
	run -2 cell health --mesh --redundancy greeter
	run -0 cell health --mesh -t 30s
	[[ $output == *unknown*"add ${name[1]} to \`observers\`"* ]]
	is disks unknown observers
	jq -e 'all(.checks[]; .result != "passing")' verdict
	sed -i "/^\[node]/a observers = ${name[1]}" "${home[2]}/run/node.conf"
	obey
	becomes nodes passing
	# The questions have started celldb, but have founded no cluster.
	becomes voters passing
	becomes copies passing

	mesh_on 2 cell -q run greeter
	until_so 20 mesh_finds 1 greeter 2
	replicas_pause 2 greeter
	run -8 cell health --mesh greeter
	[[ $output == *"greeter@${name[2]}"*"does not answer"* ]]
	replicas_resume
	echo nonsense >>"${home[2]}/run/node.conf"
	run -8 cell health --mesh -t 30s --json
	jq -e '.nodes[] | select(.healthy | not) | any(.faults[]; .cell == "node.conf")' <<<"$output"
	becomes nodes failed node.conf
}

@test "state on one node and failed jobs are named" {
	replicas_start 3 3 "observers = *"
	shop_at 1
	for cell in stream jobs; do cell -q run $cell; done
	project_enter keeper keeper
	cp "$BATS_TEST_DIRNAME/keeper.c" .
	# shellcheck disable=SC2086 # lists of words
	cellc $flags -o keeper keeper.c $main $libs
	printf '[cell]\nexec = keeper\n[uses]\ncelldb = app macro\nstream = app macro\njobs = app\n' >keeper.cell
	cell run ./keeper.cell
	cell call keeper fill '{"id": 1}'
	becomes instances failed "the cell keeper is only on"
	becomes copies failed "the local table keeper/note"
	obey
	becomes copies passing
	cell consensus place "$(cell consensus logs --json | jq -r '.logs[] | select(.name == "raft") | .log')" --copies 2
	becomes copies failed "(raft) is on 2 nodes"
	obey
	becomes copies passing
	becomes jobs passing

	cell jobs run keeper/mail '{"id": 1}'
	becomes jobs failed keeper/mail
	cell call keeper click '{"id": 1}'
	becomes copies failed "the topic clicks"
	obey
	becomes copies passing
}

@test "a wrong clock fails, and so does a certificate that is single or ends soon" {
	clock_start
	mesh_start 2 "observers = *"
	shop_at 1
	becomes clocks passing
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a -days 1 \
		-keyout privkey.pem -out fullchain.pem 2>/dev/null
	door_open() {
		install -D -m 644 -t "${home[$1]}/state/http/tls/a" ./*.pem
		printf '[http]\nlisten = https://127.0.0.1:0\n' >"${home[$1]}/state/http/http.conf"
		mesh_on "$1" cell -q run http
	}
	door_open 1
	becomes certificates failed "only on ${name[1]}"
	door_open 2
	becomes certificates passing
	mesh_on 2 clock_set +22h gateway http
	becomes certificates failed "expires in"
	becomes clocks failed "the clock of"
}

@test "a lone node fails, and so does a disk that is nearly full" {
	mesh_start 1
	mesh_down 1
	mount -t tmpfs -o size=200m,mode=755 tmpfs "${home[1]}/state" 2>/dev/null || skip "no small disk: for root only"
	disk=${home[1]}/state
	mesh_again 1
	becomes nodes failed "the only node"
	becomes disks passing
	fallocate -l $(($(df -k --output=avail "$disk" | tr -dc 0-9) - 8000))K "$disk/filler"
	becomes disks failed "less than 5 %"
}

@test "the members of etcd are the voters" {
	mesh_start 1
	etcd_start 1
	etcd_conf
	cell -q run consensus
	becomes voters failed "the etcd cluster is only on etcd1"
}

@test "an instance that is still starting fails the mesh" {
	mesh_up 1
	mkdir slow
	printf '#!/bin/sh\nexec sleep 600\n' >slow/slow
	chmod +x slow/slow
	printf '[cell]\nexec = slow\nready-timeout = 5m\n' >slow/slow.cell
	cell run ./slow 3>&- &
	until_so 30 eval 'cell discover slow | grep "${name[1]}"'
	run -8 cell health --mesh slow
	[[ $output == *"slow@${name[1]}"*'still starting'* ]]
}

@test "an instance that is starting has until the timeout" {
	mesh_up 1
	mkdir trial
	cp "$(command -v trial_cell)" trial
	printf '#!/bin/sh\nsleep 3\nexec /app/trial_cell\n' >trial/trial
	chmod +x trial/trial
	printf '[cell]\nexec = trial\n[sandbox]\nfiles = trial_cell\n' >trial/trial.cell
	cell run ./trial 3>&- &
	until_so 30 eval 'cell ps | grep "trial.*starting"'
	cell health --timeout 30s trial
}
