# Five scenarios for each cell that does due work, on three servers. due_suite.c runs the same
# on a model. integration/mail/due.bats is an example of a file:
#
#	load "$CELL_TOP/tests/lib/due"
#	setup_file() { due_start; }
#	teardown_file() { due_stop; }
#	setup() { due_enter; }
#	teardown() { due_leave; }
#	@test "a clock is ahead, and is mended" { due_clock_ahead; }
#
# The tests of a file share one mesh. An item's ID is a number. The file defines these:
#
#	due_set_up		start the cell and its destination
#	due_tear_down		end what due_set_up has started outside the nodes
#	due_destination MODE	from now on it `works`; `stalls` in each attempt, until it works
#				again; `fails` each attempt for now; or is `down`
#	due_add ID		add an item, on the current node
#	due_add_bad ID		add one that can never succeed
#	due_dismiss ID		take that one out of view, as its owner would
#	due_attempts ID		print how many of its attempts the destination has seen
#	due_effects ID		print how often it has taken effect
#	due_holder ID		print the number of the node whose attempt stalls, or fail
#	due_is_idle		whether no good item is unfinished
#
#	$due_cell		the cell whose health tells of the work
#	$due_effects_max	of an item whose holder was lost; each other item has one effect
#	$due_down_says		a part of its health, once the destination has been down for a day
#	$due_bad_says		the same for a bad item; empty if that is no fault of the system
#	$due_kept		the names of the variables that due_set_up sets for the others
#
# They may read ${due_nodes[@]}, the nodes that a story can reach now.
# shellcheck disable=SC2154 # the libraries and the file set them

load "$CELL_TOP/tests/lib/clock"
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

# A lease of a minute, an election and a pause fit into it.
due_patience=100

# ---- one mesh for a file ----

# Each test is a process of its own, so the variables go through a file.
due_save() {
	# shellcheck disable=SC2086 # several
	declare -p name ip home cores addresses proxy proxy_pids wires clock_pid due_hours ${due_kept:-} |
		sed 's/^declare /declare -g /' >"$BATS_FILE_TMPDIR/due.state"
}

due_load() {
	# shellcheck disable=SC1091 # due_save writes it
	source "$BATS_FILE_TMPDIR/due.state"
	export LD_PRELOAD=$TEST_CLOCK/preload.so
	due_nodes=(1 2 3)
	servers_at 1
	cd "$BATS_FILE_TMPDIR" || return
}

due_start() {
	local flags main libs
	! has_sanitizer || return 0
	compile_setup
	cd "$BATS_FILE_TMPDIR" || return
	due_hours=0 due_nodes=(1 2 3)
	clock_start 10
	mesh_apart=unrecorded servers_start 3
	disown "${cores[@]}"
	due_set_up
	due_save
	unset LD_PRELOAD # bats keeps the machine's time
}

due_stop() {
	local pids
	! has_sanitizer || return 0
	[ ! -e "$BATS_FILE_TMPDIR/due.state" ] || due_load
	due_tear_down
	# The nodes are no children of this process, so `wait` cannot see their end.
	pids=$(mesh_pids 1 2 3)
	kill "${cores[@]}" 2>/dev/null || true
	until_so 60 mesh_are_gone "$pids"
	mesh_stop && clock_stop
}

due_enter() {
	skip_if_sanitized
	due_load
	if [ -e "$BATS_FILE_TMPDIR/due.failed" ]; then
		echo "an earlier scenario has failed, and has left the mesh as it was"
		return 1
	fi
}

due_leave() {
	local node
	! has_sanitizer || return 0
	due_thaw
	due_save
	[ -z "${BATS_TEST_COMPLETED:-}" ] && [ ! -e "$BATS_FILE_TMPDIR/due.failed" ] || return 0
	touch "$BATS_FILE_TMPDIR/due.failed"
	for node in 1 2 3; do
		echo "--- node $node"
		mesh_on $node timeout 20 cell health || true
		mesh_on $node timeout 20 cell logs "$due_cell" -n 15 || true
	done
}

# ---- for the functions of a file ----

# due_on_each COMMAND...: on each node that can be reached
due_on_each() {
	local node
	for node in "${due_nodes[@]}"; do
		mesh_on "$node" "$@" || return
	done
}

# due_node_calling PORT: print the number of the node that has a connection to this local port
due_node_calling() {
	local node pids
	pids=$(ss -Htnp state established dport = ":$1" | grep -oP 'pid=\K\d+') || return
	for node in "${due_nodes[@]}"; do
		if mesh_pids "$node" | grep -qxF "$pids"; then
			echo "$node"
			return
		fi
	done
	return 1
}

# ---- steps ----

due_until() { until_so "$due_patience" "$@"; }

# due_clocks_set HOURS [NODE...]: so far ahead of the right time; by default on all nodes
due_clocks_set() {
	local node nodes=("${@:2}")
	[ $# -gt 1 ] || nodes=(1 2 3)
	for node in "${nodes[@]}"; do
		mesh_on "$node" clock_set "+$((due_hours + $1))h"
	done
}

# The mesh's time has jumped, and the gateways of ${due_nodes[@]} tell of it.
due_dismiss_jump() {
	local node
	for node in "${due_nodes[@]}"; do due_until mesh_on "$node" clock_jump_dismiss; done
}

# due_without NODE: commands go to the other two, once those have a leader
due_without() {
	mapfile -t due_nodes < <(seq 3 | grep -vx "$1")
	servers_at "${due_nodes[0]}"
	due_until due_on_each due_is_led_without "$1"
}
due_is_led_without() {
	cell consensus logs --json 2>/dev/null |
		jq -e --arg gone "${name[$1]}" 'all(.logs[]; .leader // "" | . != "" and . != $gone)' >/dev/null
}

# due_with_all: the third node is back
due_with_all() {
	due_nodes=(1 2 3)
	due_until due_on_each due_hears_all
	due_until due_destination works
}
due_hears_all() { cell consensus members --json 2>/dev/null | jq -e 'all(.members[]; .answers)' >/dev/null; }

due_thaw() {
	# shellcheck disable=SC2086 # several
	[ -z "${due_frozen:-}" ] || kill -CONT $due_frozen 2>/dev/null || true
	due_frozen=
}

# due_stall ID: add it, and set $holder to the node whose attempt stalls
due_stall() {
	due_destination stalls
	due_add "$1"
	holder=$(due_until due_holder "$1")
}

# ---- checks ----

# due_counts FUNCTION ID N: that function prints N or more
due_counts() {
	local n
	n=$("$1" "$2" 2>/dev/null) && ((${n:-0} >= $3))
}

# due_finish ID...: each takes effect
due_finish() {
	local id
	for id; do
		due_until due_counts due_effects "$id" 1 || { echo "item $id has no effect"; return 1; }
	done
}

# due_had_effects MIN MAX ID...
due_had_effects() {
	local id n
	for id in "${@:3}"; do
		n=$(due_effects "$id")
		((n >= $1 && n <= $2)) || { echo "item $id has $n effects, not $1 to $2"; return 1; }
	done
}

# due_health_says CELL TEXT: on one of the nodes, it fails with that text
due_health_says() {
	local node said
	for node in "${due_nodes[@]}"; do
		if ! said=$(mesh_on "$node" cell health "$1" 2>&1) && [[ $said == *"$2"* ]]; then
			return 0
		fi
	done
	return 1
}

due_is_healthy() { due_on_each cell health "$1" >/dev/null 2>&1; }

# While a server is away. A file redefines it if its cell also tells of that server.
due_work_is_healthy() { due_is_healthy "$due_cell"; }

# due_mesh_misses NODE: the health of the mesh fails, and names it
due_mesh_misses() {
	local said
	! said=$(cell health --mesh -t 2s 2>&1) && grep -F "${name[$1]}" <<<"$said" | grep -qE 'dead|suspect|answer'
}

# due_settle: no work is left, and all is healthy
due_settle() {
	due_until due_is_idle
	due_until due_is_healthy "$due_cell"
	due_until cell health --mesh >/dev/null 2>&1
}

# ---- the scenarios ----

# First one clock is ahead, then all are. A retry is stored by that time.
due_clock_ahead() {
	due_clocks_set 8 3
	due_until due_health_says gateway "the clock of ${name[3]} is 8h"
	mesh_on 3 due_add 11
	due_add 12
	due_finish 11 12

	due_clocks_set 8
	due_dismiss_jump
	due_until due_is_healthy gateway
	due_destination fails
	due_add 13
	due_until due_counts due_attempts 13 2
	due_clocks_set 0
	due_add 14
	due_destination works
	due_finish 13 14
	due_dismiss_jump
	due_settle
	due_had_effects 1 1 11 12 13 14
}

# due_go_on_without HOLDER ID: the others finish its item, and the next one, in good health
due_go_on_without() {
	due_without "$1"
	due_destination works
	due_add $(($2 + 1))
	due_until due_mesh_misses "$1"
	due_finish "$2" $(($2 + 1))
	due_until due_is_idle
	due_until due_work_is_healthy
}

# due_take_back HOLDER ID: it works again, and repeats nothing that the others have done
due_take_back() {
	due_with_all
	mesh_on "$1" due_add $(($2 + 2))
	due_finish $(($2 + 2))
	due_settle
	due_had_effects 1 "$due_effects_max" "$2"
	due_had_effects 1 1 $(($2 + 1)) $(($2 + 2))
}

due_frozen_holder() {
	local holder
	due_stall 21
	due_frozen=$(mesh_freeze "$holder")
	due_go_on_without "$holder" 21
	due_thaw
	due_take_back "$holder" 21
}

# The holder still reaches the destination, but no other server.
due_partition() {
	local holder
	due_stall 31
	mesh_around "$holder" cut
	due_go_on_without "$holder" 31
	mesh_around "$holder" heal
	due_take_back "$holder" 31
}

# The destination is down for that day, and so is one of the three servers.
due_down_for_a_day() {
	mesh_on 3 due_add 41
	due_finish 41
	due_until due_is_idle
	due_destination down
	mesh_on 3 due_add 42
	mesh_kill 3
	due_without 3
	due_add 43
	due_hours=$((due_hours + 24))
	due_clocks_set 0
	due_add 44
	due_dismiss_jump
	due_until due_health_says "$due_cell" "$due_down_says"
	due_until due_mesh_misses 3
	due_had_effects 0 0 42 43 44

	due_destination works
	due_finish 42 43 44
	due_until due_work_is_healthy
	mesh_again 3
	due_with_all
	# Its machine has not booted, so it finds the jump by which this story skips the day.
	due_until mesh_on 3 clock_jump_dismiss
	mesh_on 3 due_add 45
	due_finish 45
	due_settle
	due_had_effects 1 1 41 42 43 44 45
}

# The success of later items does not clear it. Only its owner does.
due_bad_item() {
	due_add 51
	due_add_bad 52
	due_add 53
	due_finish 51 53
	[ -z "$due_bad_says" ] || due_until due_health_says "$due_cell" "$due_bad_says"
	mesh_on 2 due_add 54
	due_finish 54
	due_until due_is_idle
	if [ -n "$due_bad_says" ]; then
		due_health_says "$due_cell" "$due_bad_says"
	else
		due_is_healthy "$due_cell"
	fi
	due_dismiss 52
	due_settle
	due_had_effects 0 0 52
	due_had_effects 1 1 51 53 54
}
