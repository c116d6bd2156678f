#!/usr/bin/env bats
# Buckets on three servers.
# shellcheck disable=SC2154 # the helpers set them

load suite
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup_file() {
	! has_sanitizer || return 0
	node_start
	dir=$BATS_FILE_TMPDIR album_build
	dir=$BATS_FILE_TMPDIR album_build "$local_table" tied
	node_stop
	printf '[app]\ncells = album\n' >"$BATS_FILE_TMPDIR/site.app"
}
teardown_file() { node_stop; }
setup() {
	skip_if_sanitized
	cd "$BATS_FILE_TMPDIR" || return
}
teardown() { mesh_stop; }

all_files() { for i in "${@:-${!home[@]}}"; do mesh_on "$i" files 2>/dev/null; done; }
# copies [I...]: for each content, how many these nodes have; the fewest first
copies() { all_files "$@" | sed 's,.*/,,' | sort | uniq -c | awk '{ print $1 }' | sort -n; }
contents() { copies | wc -l; }
are_doubled() { (($(copies "$@" | head -1) >= 2)); }
objects_check() { cell health --mesh --redundancy --json | jq -c '.checks[] | select(.check == "objects")'; }

revive() {
	mesh_again "$1"
	servers_at 1
	mesh_wait 3
}

# Most of the suite runs with a dead server. The collector needs all three.
suite_between() {
	case $1 in
	objects) mesh_kill 2 ;;
	streams) revive 2 && mesh_kill 3 && node_kill blob ;;
	refusals) revive 3 ;;
	transactions) mesh_on 2 node_kill blob ;;
	esac
	until_so 60 put a/b new
	until_so 60 cell blob repair
	[ "$1" != transactions ] || cell blob collect --uncommitted
}

@test "the suite passes under kills, and remove --data leaves no file" {
	servers_start 3
	cell deploy --node "${name[1]}"
	suite_all
	are_doubled
	cell deploy --node '' --instances 3
	[ "$(mesh_on 3 get a/b)" = new ]
	run -0 cell app remove site --data
	[[ $output == *'buckets of album'* ]]
	[ -z "$(all_files)" ]
	for i in 1 2 3; do
		[ -z "$(mesh_on "$i" files programs)" ]
	done
	until_so 60 cell health --mesh
}

# Until the file `stop` exists. `answered` gets the name of each put that has succeeded.
puts_run() {
	local n=0
	until [ -e stop ]; do
		n=$((n + 1))
		if seq "$n" 99999 | mesh_on $((n % 3 + 1)) cell blob put album/films "$n" 2>/dev/null; then
			echo "$n" >>answered
		fi
		sleep 0.05
	done
}
has_answered() { (($(wc -l <answered) >= $1)); }
more_are_answered() { until_so 90 has_answered $(($(wc -l <answered) + 5)); }

@test "each answered put outlasts kills, and the loss of a server" {
	servers_start 3
	cell -q run ./album
	: >answered
	mesh_begin 1 puts_run
	for victim in 1 2 3; do
		more_are_answered
		mesh_on "$victim" until_so 30 node_kill blob
	done
	more_are_answered
	mesh_kill 1
	servers_at 2
	# After a minute, the copies are made again.
	until_so 60 health_says 'only one copy'
	more_are_answered
	touch stop
	mesh_await "$begun"
	while read -r n; do
		mesh_on $((n % 2 + 2)) cell blob get album/films "$n" | cmp - <(seq "$n" 99999)
	done <answered

	servers_remove 1 2 3
	until_so 60 cell health blob
	cell blob collect --uncommitted
	are_doubled 2 3
}

# is_idle PID: it does not wake for two seconds, which is longer than its first retry takes
is_idle() {
	local before
	before=$(grep ctxt_switches "/proc/$1/status")
	sleep 2
	prints "$before" grep ctxt_switches "/proc/$1/status"
}

@test "a replaced server's copies are made again, also after the gateway has restarted" {
	servers_start 2
	cell -q run ./tied
	program=tied put one text
	until_so 60 prints 2 copies
	blob=$(node_pids blob)
	until_so 60 is_idle "$blob"
	node_kill gateway
	until_so 30 servers_are 1 2
	until_so 60 is_idle "$blob"

	# Only the gateway's notices can wake blob now.
	mesh_kill 2
	cell -q gateway trust remove --force "${name[2]}"
	mesh_up 3
	servers_join 3
	until_so 30 are_doubled 1 3
	[ "$(mesh_on 1 node_pids blob)" = "$blob" ]
}

@test "a lone node's objects get copies, which are made again after damage and loss" {
	mesh_up 1
	cell -q run ./tied
	head -c 2500000 /dev/urandom >film
	cell blob put tied/films one film
	[[ $(objects_check) == *'add a server'* ]]
	[[ $(cell health --mesh --redundancy --json) == *'buckets with database'* ]]
	cell -q init --server "${ip[1]}"
	mesh_up 2
	servers_join 2
	until_so 60 prints 2 copies
	mesh_up 3
	servers_join 3
	servers_at 1
	until_so 60 servers_are 2 3

	# The third node has neither the names nor a copy.
	mesh_on 3 cell blob get tied/films one | cmp - film
	cp "$(all_files 1)" whole
	damage "$(all_files 1)" 0
	damage "$(all_files 2)" 900000
	for i in 3 2 1; do
		mesh_on "$i" cell blob get tied/films one | cmp - film
	done
	until_so 60 has_whole 2

	damage "$(whole_files | head -1)" 300000
	cell blob repair --verify
	has_whole 2

	find "$(mesh_on 2 state)" -mindepth 1 -delete
	mesh_on 2 node_kill blob
	until_so 60 has_whole 2
	[[ $(objects_check) != *copy* ]]

	echo there | mesh_on 3 cell blob put tied/photos far
	[ "$(mesh_on 3 cell blob orphans --delete --json | jq .objects)" = 0 ]
	[ "$(program=tied get far)" = there ]

	mesh_on 2 cell -q run ./tied
	mesh_on 2 until_so 60 health_says 'has a second bucket'
	mesh_up 4
	mesh_join 4
	mesh_wait 4
	refused 'is no server' cell run ./tied

	servers_at 1
	before=$(files)
	mesh_down 2
	mesh_down 3
	program=tied refused 'no second server' put alone text
	program=tied refused 'has no object' get alone
	[ "$(files)" = "$before" ]
	until_so 60 health_says 'not answer'
}
whole_files() { all_files | while read -r file; do ! cmp -s whole "$file" || echo "$file"; done; }
has_whole() { (($(whole_files | wc -l) >= $1)); }
