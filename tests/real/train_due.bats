#!/usr/bin/env bats
# The suite of due work, on ml: `make check-train`. It takes five minutes.
# An item is a further run on the table tID. It stores its model in blob.
# shellcheck disable=SC2034,SC2086,SC2154 # the helpers read and set them

load "$CELL_TOP/tests/lib/due"

due_cell=ml
due_patience=200 # a lost run is repeated a minute after its lease
due_effects_max=1
due_down_says='a run has failed'
due_bad_says='cell ml train tables/t52'

due_set_up() {
	local id ids=({11..14} {21..23} {31..33} {41..45} {51..54})
	project_enter "$BATS_FILE_TMPDIR/tables" tables
	printf '%s\n' '#include <cell/cell.h>' '[[cell::service("tables")]];' \
		'struct [[cell::message]] rows { bool are_equal; };' >tables.c
	for id in "${ids[@]}"; do
		sed "s/TABLE/t$id/g" "$BATS_TEST_DIRNAME/train_due_table.c.in" >>tables.c
	done
	cellc --start $flags -o tables tables.c $main $libs
	printf '%s\n' '[cell]' 'exec = tables' 'ready-timeout = 10m' '[uses]' 'celldb = app macro' 'ml = app macro' >tables.cell
	due_on_each tables_install
	for id in "${ids[@]}"; do
		due_until cell call tables "fill_t$id" '{}' >/dev/null
		due_until cell -q ml train "t$id" >/dev/null
		n_versions "$id" >"$BATS_FILE_TMPDIR/first.$id"
	done
}
due_tear_down() { :; }

tables_install() {
	mkdir "$CELL_RUNDIR/../tables"
	cp tables tables.cell "$CELL_RUNDIR/../tables"
	cell -q run "$(realpath "$CELL_RUNDIR/../tables")"
}

n_versions() { cell ml show --json "t$1" | jq -e '.versions | length'; }
blob_signal() { node_pids blob | xargs -r kill "$1"; }

due_destination() {
	case $1 in
	stalls) due_on_each blob_signal -STOP ;;
	works) due_on_each blob_signal -CONT && due_on_each cell -q enable blob ;;
	*) due_on_each cell -q disable blob ;;
	esac
}

# The first item of the stream says that the run is ordered.
order() { cell call ml Train "{\"name\": \"t$1\"}" | grep -q stage; }
due_add() { due_until order "$1"; }
due_add_bad() { cell call tables "fill_t$1" '{"are_equal": true}' && due_add "$1"; }
due_dismiss() { cell ml forget "t$1"; }
# Each failed run sets a new time for the next one.
due_attempts() {
	cell ml show --json "t$1" | jq 'select(.state == "failed").next_us' >>"$BATS_FILE_TMPDIR/retries.$1"
	sort -u "$BATS_FILE_TMPDIR/retries.$1" | wc -l
}
due_effects() { n_versions "$1" | jq --argjson first "$(<"$BATS_FILE_TMPDIR/first.$1")" '[. - $first, 0] | max'; }
due_holder() {
	local node
	[ "$(cell ml show --json "t$1" | jq -r .state)" = training ] || return
	node=$(cell jobs list ml/train --state running --json | jq -r '.runs[0].node')
	printf '%s\n' "${name[@]}" | grep -nx "$node" | cut -d : -f 1 | grep .
}
due_is_idle() { cell ml --json | jq -e 'all(.trainings[]; .state == "ready" or .name == "tables/t52")' >/dev/null; }

setup_file() { due_start; }
teardown_file() { due_stop; }
setup() { due_enter; }
teardown() { due_leave; }

@test "a clock is ahead, and is mended" { due_clock_ahead; }
@test "a holder is frozen" { due_frozen_holder; }
@test "a holder is cut off" { due_partition; }
@test "a server is down for a day" { due_down_for_a_day; }
@test "one bad item is among good ones" { due_bad_item; }
