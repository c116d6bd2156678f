#!/usr/bin/env bats
# A node as process 1 of a container, which keeps only its volume. tests/real/containers.bats has a shop.

# shellcheck disable=SC2034 # for bats
BATS_TEST_TIMEOUT=240
load "$CELL_TOP/tests/lib/container"

setup() { containers_setup; }
teardown() { containers_stop; }

one() { container_exec one "$@"; }
name_of() { container_exec "$1" cell gateway --json | jq -r .node; }

trial_run() {
	printf '[cell]\nname = trial\nexec = %s\n' "$(command -v trial_cell)" >"$dir/shared/trial.cell"
	one cell -q run "$dir/shared/trial.cell"
}
in_flight() { one cell top --json --once -n 20ms trial | jq '.instances[0].in_flight'; }

# server NAME [VARIABLE=VALUE...]
server() { container_begin "$1" CELL_NODE_NAME="$1" CELL_ADDRESS="$1.test" "${@:2}"; }

# found: the server one starts, and gets the command of cell-container(7)
found() {
	server one
	container_await one
	one cell init --server 0.0.0.0
}

# probe NAME: what both examples run to see whether a server is ready
probe() {
	local example line
	for example in compose statefulset; do
		line=$(sed -n "s/.*, '\(cell .*\)'\]}\?\$/\1/p" "$CELL_TOP/scripts/oci/$example.yaml")
		container_exec "$1" sh -c "${line:?}" && echo ready || echo waiting
	done | sort -u
}

@test "process 1 prints the log, reaps orphans, reloads, and lets a call finish at SIGTERM" {
	container_start one
	until_so 30 grep -q ' gateway/[0-9]* [0-9]* level=info .*event=listening' "$dir/one.log"
	one sh -c 'sleep 600 &' >/dev/null
	orphan=$(pgrep -x -P "${container_pid[one]}" sleep)
	kill "$orphan"
	until_so 10 test ! -e "/proc/$orphan"
	kill -HUP "${container_pid[one]}"
	until_so 10 grep -q event=reloaded "$dir/one.log"

	trial_run
	one cell call trial sleep '{"ms": 3000, "tag": 7}' >"$dir/answer" &
	until_so 20 prints 1 in_flight
	container_stop one
	[ "$(jq .tag "$dir/answer")" = 7 ]
	tail -n 1 "$dir/one.log" | grep event=stopped
}

@test "a call that does not end cannot keep the node beyond CELL_STOP_TIMEOUT" {
	container_start one CELL_STOP_TIMEOUT=5s
	trial_run
	one cell call -t 10m trial sleep '{"ms": 600000}' &
	until_so 20 prints 1 in_flight
	container_stop one
	grace_ms=$(sed -n 's/.*event=stopping grace_ms=//p' "$dir/one.log")
	((grace_ms <= 2500))
}

@test "SIGTERM lets load balancers notice, but not for longer than the grace allows" {
	container_start one CELL_STOP_TIMEOUT=5s
	door=$(one cell http address)
	for _ in 1 2 3; do
		nsenter --target "${container_pid[one]}" --net curl -s --noproxy '*' "$door/.well-known/cell/ready"
		sleep 1
	done
	container_stop one
	grep 'waiting 1 s for load balancers' "$dir/one.log"
}

@test "the door listens at CELL_HTTP_LISTEN on a new volume, and also where http.conf says" {
	urls() { one cell http address --json | jq -r '.urls | join(" ")'; }
	container_start one CELL_HTTP_LISTEN=0.0.0.0:8080
	[ "$(urls)" = http://0.0.0.0:8080 ]
	nsenter --net="/run/netns/$switch" curl -fsS --noproxy '*' "${container_ip[one]}:8080/.well-known/cell/ready"
	printf '[http]\nlisten = 127.0.0.1:8181 0.0.0.0:8080\n' | one tee /volume/node/http/http.conf
	one cell restart http
	until_so 20 prints 'http://127.0.0.1:8181 http://0.0.0.0:8080' urls
	container_stop one

	container_start one CELL_HTTP_LISTEN=8080
	run ! one cell run http
	[[ $output == *"CELL_HTTP_LISTEN: '8080' is not an address like"* ]]
}

@test "a volume of another user is refused, and both remedies work" {
	local first=$container_uid remedy
	container_start one
	one cell -q secret set motto <<<tea
	container_stop one
	container_uid=4323
	refused 5 "start the node as uid $first, or run as root: chown -R 4323 '/volume/node'"
	remedy=$(sed -n "s|.*run as root: \(.*\)'/volume|\1'$dir/one.volume|p" "$dir/one.log")

	container_uid=$first
	container_start one
	container_stop one

	sh -ec "$remedy"
	container_uid=4323
	container_start one
	one cell secret list | grep motto
	until_so 30 one cell health
}

@test "a restore beside process 1 does not advise cell down" {
	container_start one
	one cell -q backup /tmp/node.tar
	run ! one cell restore /tmp/node.tar
	[[ $output == *'one-off container'*'cell-container(7)'* && $output != *'stop it with'* ]]
}

@test "a restore below an init does not advise cell down" {
	container_init=(sh -c '"$@"; exit' init)
	container_start one
	one cell -q backup /tmp/node.tar
	run ! one cell restore /tmp/node.tar
	[[ $output == *'one-off container'*'cell-container(7)'* && $output != *'cell down'* ]]
}

@test "a volume that root has used is refused, and the remedy works" {
	local user=$container_uid state remedy
	for state in /volume/node /volume; do
		rm -rf "$dir/one.volume"
		container_env+=("CELL_STATEDIR=$state")
		container_uid=0
		container_start one
		one cell -q secret set motto <<<tea
		container_stop one
		container_uid=$user
		refused 5 "start the node as uid 0, or run as root: chown -R $user '$state'"
		# So it is without fsGroup.
		chmod -R g-rwx,g-s "$dir/one.volume"
		chmod 755 "$dir/one.volume"
		has_fs_group='' refused 5 "chown -R $user '$state'"
		remedy=$(sed -n "s|.*run as root: \(.*\)'/volume|\1'$dir/one.volume|p" "$dir/one.log")
		sh -ec "${remedy:?}"
		container_start one
		one cell secret list | grep motto
		until_so 30 one cell health
		container_stop one
	done
}

@test "an empty volume that root owns is refused, and the remedy works" {
	local state remedy
	has_fs_group=''
	for state in /volume/node /volume; do
		rm -rf "$dir/one.volume"
		mkdir -m 755 "$dir/one.volume"
		container_env+=("CELL_STATEDIR=$state")
		refused 5 "run as root: install -d -m 700 -o $container_uid '$state'"
		remedy=$(sed -n "s|.*run as root: \(.*\)'/volume|\1'$dir/one.volume|p" "$dir/one.log")
		sh -ec "${remedy:?}"
		container_start one
		until_so 30 one cell health
		container_stop one
	done
}

@test "the volume keeps the name, the settings, the secrets and cells that were run by path" {
	local state
	for state in /volume/node /volume; do
		rm -rf "$dir/one.volume"
		container_env+=("CELL_STATEDIR=$state")
		container_start one
		name=$(name_of one)
		[ "$name" = "$(one hostname)" ]
		one sh -c "echo 'labels = zone=kept' >>/tmp/cell-$container_uid/node.conf"
		conf=$(one realpath "/tmp/cell-$container_uid/node.conf")
		one mkdir "${conf%/*}/trial.cell.d"
		printf '[limits]\nfiles = 777\n' | one tee "${conf%/*}/trial.cell.d/files.conf"
		one cell -q secret set motto <<<tea
		trial_run
		container_kill one

		container_start one
		[ "$(one hostname)" != "$name" ]
		[ "$(name_of one)" = "$name" ]
		one cell topology --json | grep kept
		one cell secret list | grep motto
		one cell call trial sleep '{"ms": 1}'
		pid=$(one cell ps | awk '$2 == "trial" { print $4 }')
		one grep 'open files  *777 ' "/proc/$pid/limits"
		until_so 30 one cell health
		[ "$(stat -c %a "$dir/one.volume${state#/volume}/gateway/key")" = 600 ]
		container_stop one
	done
}

@test "a node reads its stored name, and refuses a damaged one" {
	mkdir -p "$dir/one.volume/node/.node"
	cp "$CELL_TOP/tests/formats/node-name-1" "$dir/one.volume/node/.node/name"
	chown -R "$container_uid" "$dir/one.volume/node"
	container_start one
	[ "$(name_of one)" = web-7f9c ]
	container_stop one
	echo 'a b' >"$dir/one.volume/node/.node/name"
	refused 1 'name has no valid node name'
}

@test "a node of release 0.1.0 keeps the name in its list of members" {
	container_start one
	name=$(name_of one)
	until_so 10 test -e "$dir/one.volume/node/gateway/members"
	container_stop one
	rm -r "$dir/one.volume/node/.node"
	# That release took no volume with fsGroup.
	has_fs_group='' container_start one
	[ "$(name_of one)" = "$name" ]
}

# refused STATUS TEXT VARIABLE=VALUE...
refused() {
	local status=0
	container_begin one "${@:3}"
	container_wait one || status=$?
	grep -F "$2" "$dir/one.log"
	[ "$status" = "$1" ]
}

@test "wrong variables are refused, and a failed join ends the container" {
	refused 2 "CELL_NODE_NAME: 'a b' is not" 'CELL_NODE_NAME=a b'
	refused 2 "CELL_ADDRESS: 'one.test:http' is not" CELL_ADDRESS=one.test:http
	refused 2 'CELL_JOIN must be the whole line' CELL_JOIN=two.test
	refused 2 "CELL_STOP_TIMEOUT: '30' is not" CELL_STOP_TIMEOUT=30
	refused 2 'CELL_JOIN: the node could not join' CELL_NODE_NAME=one 'CELL_JOIN=cell join 127.0.0.1:7411 short'
	refused 2 "is called 'one'" CELL_NODE_NAME=two
}

@test "three servers find each other when all come back at new addresses, and refuse a clone" {
	local -A line
	local name
	found
	for name in two three; do
		line[$name]=$(one cell gateway invite --server)
		server $name "CELL_JOIN=${line[$name]}"
		container_await $name
	done
	until_so 60 container_votes one
	until_so 30 one cell consensus put mode fast
	container_stop one two three

	for name in one two three; do
		server $name "CELL_JOIN=${line[$name]:-}"
	done
	for name in one two three; do
		container_await $name
	done
	for name in one two three; do
		until_so 60 container_sees $name 3
		until_so 60 prints fast container_exec $name cell consensus get mode
	done

	mkdir -p "$dir/clone.volume/node"
	cp -a "$dir/two.volume/node/"{.node,gateway} "$dir/clone.volume/node"
	chown "$container_uid" "$dir/clone.volume/node"
	container_start clone CELL_ADDRESS=clone.test
	until_so 60 grep -q 'event=clone_refused node=two' "$dir/one.log"
	run -8 container_exec clone cell health gateway
	container_exec two cell health gateway
}

listens_at() { [ "$(container_exec "$1" cell gateway --json | jq -r '.addresses[0]')" = "$2:7411" ]; }

@test "a node that was told to listen at a DNS name follows it" {
	container_start one
	# The first server is set up on its volume, before its first start.
	one env CELL_STATEDIR=/volume/first XDG_RUNTIME_DIR=/tmp CELL_RUNDIR=/tmp/cell cell init --server one.test
	container_stop one
	rm -r "$dir/one.volume/node"
	mv "$dir/one.volume/first" "$dir/one.volume/node"
	container_start one
	one cell gateway --json | jq -e .server
	container_start two
	container_exec two cell gateway listen two.test
	one cell gateway invite | container_exec two sh
	until_so 30 container_sees one 2
	container_stop one two
	container_start one
	container_start two
	until_so 60 container_sees one 2
	listens_at one "${container_ip[one]}"

	# The address changes while the node runs, and the name follows later.
	nsenter --target "${container_pid[two]}" --net sh -c 'ip addr flush eth0 && ip addr add 10.78.0.200/24 dev eth0'
	until_so 30 grep -q 'has lost the address' "$dir/two.log"
	printf '%s one.test\n10.78.0.200 two.test\n' "${container_ip[one]}" >"$dir/hosts"
	until_so 30 listens_at two 10.78.0.200
	until_so 60 container_sees one 2
}

@test "an editor that replaces the link to node.conf loses no setting" {
	local conf=/tmp/cell-$container_uid/node.conf
	container_start one
	one sed -i '$a labels = zone=first' "$conf"
	kill -HUP "${container_pid[one]}"
	until_so 10 grep -q event=reloaded "$dir/one.log"
	container_kill one
	container_start one
	one cell topology --json | grep first
	one sed -i s/zone=first/zone=second/ "$conf"
	container_stop one
	container_start one
	one cell topology --json | grep second

	# The volume takes no new file.
	chmod u-w "$dir/one.volume/node/.node"
	one sed -i s/zone=second/zone=third/ "$conf"
	run -8 one cell health
	chmod u+w "$dir/one.volume/node/.node"
	until_so 30 one cell health
	grep zone=third "$dir/one.volume/node/.node/node.conf"
}

@test "the settings in /etc/cell move with /var/lib/cell" {
	cat >"$dir/story" <<-'SH'
		machine_new() { for path in /run /etc /var/lib; do mount -t tmpfs -o mode=755 none $path; done; }
		# The commands of cellcore.service.
		start() {
			cell --rundir /run/cell -q init 2>"$dir/said"
			cellcore --rundir /run/cell --statedir /var/lib/cell --no-sandbox &
			until cell health >/dev/null 2>&1 && [ -e /var/lib/cell/gateway/key ]; do sleep 0.1; done
		}
		advice_follow() {
			if cell health >"$dir/said" 2>&1; then exit 1; fi
			sed -n 's/.*; run: //p' "$dir/said" | sh -e
			cell health
		}
		stop() { cell -q down && wait; }
		state_bring() { rm -rf /var/lib/cell && cp -a "$dir/state" /var/lib/cell; }

		mount -t proc proc /proc
		machine_new
		start
		echo 'labels = zone=kept' >>/etc/cell/node.conf
		mkdir /etc/cell/greeter.cell.d
		printf '[limits]\nfiles = 777\n' | tee /etc/cell/greeter.cell.d/files.conf >/etc/cell/greeter.cell.d/gone.conf
		cell ps --all >/dev/null
		rm /etc/cell/greeter.cell.d/gone.conf
		stop
		cp -a /var/lib/cell "$dir/state"
		cp -a /etc/cell "$dir/etc"

		machine_new
		state_bring
		start
		diff -r /etc/cell "$dir/etc"
		grep 'restored /etc/cell/node.conf' "$dir/said"
		stop

		# The package has started a node before the state came.
		machine_new
		cell -q init
		cp /etc/cell/node.conf "$dir/default"
		state_bring
		start
		diff -r /etc/cell "$dir/etc"
		stop

		# The owner goes back to the defaults.
		cp "$dir/default" /etc/cell/node.conf
		start
		cmp /etc/cell/node.conf "$dir/default"
		[ ! -s "$dir/said" ]

		# An editor replaces the link, and a reboot would lose that file.
		sed -i '$a labels = zone=edited' /run/cell/node.conf
		advice_follow
		grep zone=edited /etc/cell/node.conf
		rm /etc/cell/node.conf
		advice_follow
		grep zone=edited /etc/cell/node.conf
		stop

		# The new machine has settings of its own.
		machine_new
		cell -q init
		echo 'labels = zone=new' >>/etc/cell/node.conf
		state_bring
		cell -q init 2>&1 | grep 'earlier settings are in /var/lib/cell/.node/settings.old'
		grep zone=new /etc/cell/node.conf
		diff -r -x origin /var/lib/cell/.node/settings.old "$dir/etc"

		# Release 0.1.0 kept no copy.
		rm /etc/cell/node.conf
		cell -q init 2>&1 | grep 'earlier node.conf is gone'

		cp -R "$CELL_TOP/tests/formats/node-settings-1" /var/lib/cell/.node/settings
		cell -q init
		grep zone=stored /etc/cell/node.conf
	SH
	env -u CELL_RUNDIR -u CELL_STATEDIR -u XDG_RUNTIME_DIR dir="$dir" \
		timeout -s KILL 200 unshare --mount --net --pid --fork --kill-child \
		sh -euxc 'ip link set lo up; . "$0"' "$dir/story" 3>&-
}

@test "a first server that has lost its volume founds no mesh, and is not ready until it joins" {
	local name
	found
	for name in two three; do
		server $name "CELL_JOIN=$(one cell gateway invite --server)"
		container_await $name
	done
	until_so 60 container_votes one
	container_kill one
	rm -r "$dir/one.volume"
	until_so 60 container_sees two 2

	server one
	container_await one
	one cell gateway --json | jq -e '.server | not'
	prints waiting probe one
	prints ready probe two

	container_exec two cell gateway trust remove one
	container_exec three cell gateway trust remove one
	container_exec two cell gateway invite --server | one sh
	prints ready probe one
	until_so 60 container_sees one 3
	until_so 90 container_votes one
	one cell health gateway
}
