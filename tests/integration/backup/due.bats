#!/usr/bin/env bats
# The suite of due work, on backup. Node 3 has the schedule of the mesh. An item is a key of
# consensus, and it takes effect when a backup has it. A bad one is a schedule that cannot work.
# shellcheck disable=SC2034,SC2154 # the helpers read and set them

load "$CELL_TOP/tests/lib/due"

due_cell=backup
due_effects_max=1
due_patience=150 # the others wait a minute for the holder, and then make a backup
due_down_says='a backup in the place of'
due_bad_says='the last backup has failed'

due_set_up() {
	mkdir -p store/backups
	schedule_set 10s "$PWD/store/backups"
}
due_tear_down() { lock_release; }

holder_is() { cell nucleus settings --json | jq -e ".settings[] | select(.cell == \"backup\").value == \"$1\""; }

# schedule_set PERIOD WORD...
schedule_set() {
	mesh_on 3 cell -q backup --mesh --every "$@"
	due_until due_on_each holder_is "${name[3]}"
}

# Each backup waits for this lock of the first server.
lock_take() {
	local folder=${home[1]}/state/backup.shipped
	(exec 9<"$folder" && flock 9 && echo "$BASHPID" >lock.pid && exec sleep infinity) >/dev/null 2>&1 3>&- &
	disown
	due_until test -s lock.pid
}
lock_release() { [ ! -s lock.pid ] || { kill "$(<lock.pid)" && rm lock.pid; }; }

due_destination() {
	lock_release
	[ ! -d away ] || { rm store && mv -T away store; }
	case $1 in
	stalls) lock_take ;;
	fails | down) mv -T store away && touch store ;;
	esac
}

n_failures() { mesh_on 3 cell logs backup -n 10000 | grep -c backup_failed || true; }

due_add() {
	due_until cell -q consensus put "item-$1" "value-of-item-$1"
	[ "$1" != 13 ] || n_failures >failures
}
due_add_bad() { mesh_on 2 cell -q backup --every 1h --pipe false; }
due_dismiss() { mesh_on 2 cell -q backup --every 0; }
due_attempts() { echo $(($(n_failures) - $(<failures))); }
due_effects() { if grep -qas "value-of-item-$1" {store,away}/backups/*.tar; then echo 1; else echo 0; fi; }
due_holder() { pgrep -f 'cell-backup -q --mesh' | grep -qxF "$(mesh_pids 3)" && echo 3; }

# The last backup is whole if all servers are there, and partial if not.
due_is_idle() {
	local last
	last=$(find store/backups -name '*.tar' -printf '%T@ %f\n' | sort -n | tail -1)
	if ((${#due_nodes[@]} == 3)); then
		[[ $last == *" ${name[3]}"* ]]
	else
		[[ $last == *.tar && $last != *" ${name[3]}"* ]]
	fi
}

setup_file() { due_start; }
teardown_file() { due_stop; }
setup() { due_enter; }
teardown() { due_leave; }

@test "a clock is ahead, and is mended" { due_clock_ahead; }
@test "a holder is frozen" { due_frozen_holder; }
@test "a holder is cut off" { due_partition; }
@test "a server is down for a day" { due_down_for_a_day; }
@test "one bad item is among good ones" { due_bad_item; }

@test "the other servers tell of a turn of format 1 that a disabled cell has missed" {
	mesh_on 3 cell -q disable backup
	due_until prints '' mesh_on 3 node_pids backup
	cell -q consensus put cell.backup/turn --file "$CELL_TOP/tests/formats/backup-turn-1"
	due_until due_health_says backup "for over 15 minutes; see \`cell backup --schedule\` on ${name[3]}"
	mesh_on 3 cell -q enable backup
	due_settle
}

has_piped() { [ "$(tar -tf piped.tar | grep -c '^nodes/.*tar')" = 3 ]; }

@test "no server overwrites a whole backup with one that lacks the lost server" {
	schedule_set 10s --pipe "cat >$PWD/piped.new && mv $PWD/piped.new $PWD/piped.tar"
	due_until has_piped
	mesh_kill 3
	due_without 3
	due_until due_health_says backup "$due_down_says"
	has_piped
}
