#!/usr/bin/env bats
# An owner loads a cell, edits it and overrides its manifest, while the node runs.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

teardown() { mesh_stop; }

# own_cell LINE...: a copy of the greeter as the cell "own", in the folder $own
own_cell() {
	own=${home[1]}/own
	mkdir -p "$own"
	cp "$CELL_BUILD/cells/greeter/greeter" "$own/own"
	printf '%s\n' '[cell]' "$@" >"$own/own.cell"
}

instances() { cell ps --json own | jq -c '[.instances[] | select(.state == "ready") | .instance]'; }
is_older() { [ "$(cell ps --json own | jq '[.instances[].started_ms_ago] | min')" -gt 20 ]; }

@test "cell run with a path replaces an instance after an edit, and keeps it if the new one fails" {
	mesh_up 1
	own_cell
	cell run "$own"
	first=$(instances)
	cell run "$own"
	[ "$(instances)" = "$first" ]

	until_so 5 is_older
	cp --remove-destination "$CELL_BUILD/cells/greeter/greeter" "$own/own"
	run cell run own
	[[ $output == *"warning: own has changed since instance"*"cell run $own/own.cell"* ]]
	[ "$(instances)" = "$first" ]
	run cell run "$own/own.cell"
	[[ $output == *"own has changed: replacing instance"* ]]
	second=$(instances)
	[ "$second" != "$first" ]
	[ "$(jq length <<<"$second")" -eq 1 ]

	until_so 5 is_older
	cp --remove-destination /bin/false "$own/own"
	run -8 cell run "$own"
	[ "$(instances)" = "$second" ]
	cell call own greet '{"name": "Ada"}'
}

@test "a '#' in exec stays an argument, and the command and the node's log name its line" {
	mesh_up 1
	own_cell 'exec = own  # --debug' 'labels = a=b # c'
	run -0 cell run --load "$own"
	[[ $output == *"warning: $own/own.cell:2:13: this '#' is part of 'exec'"* ]]
	[[ $output != *"see also"* ]]
	grep -q "event=settings_doubtful.*own.cell:2:13" "${home[1]}/log"
}

@test "a cell that was just loaded can be deployed, with a warning if its tables stay on that node" {
	mesh_start 2
	own_cell '[uses]' 'celldb = app'
	mesh_on 2 cell run --load "$own"
	until_so 5 mesh_on 1 cell deploy own --node "${name[2]}"
	run mesh_on 1 cell deploy own --node "${name[2]}"
	[[ $output == *"warning: own on ${name[2]}: its tables are in that node's own celldb"* ]]
	run mesh_on 1 cell deploy greeter --node "${name[2]}"
	[[ $output == *"is ready"* && $output != *warning* ]]
}

@test "an override opens a cell to other nodes as the refusal says, and lasts" {
	mesh_start 2
	own_cell
	mesh_on 2 cell run "$own"
	until_so 5 mesh_on 1 cell discover own
	run -5 mesh_on 1 cell call "own@${name[2]}" greet '{"name": "Ada"}'
	override=${output##* or in }
	mkdir "${override%/*}"
	printf '[serves]\nremote = %s/*\n[sandbox]\nenv = MARK=set\n' "${name[1]}" >"$override"
	mesh_on 1 cell call "own@${name[2]}" greet '{"name": "Ada"}'

	mesh_down 2
	mesh_again 2
	until_so 20 mesh_on 1 cell call "own@${name[2]}" greet '{"name": "Ada"}'
	[ "$(id -u)" -ne 0 ] || grep -qz '^MARK=set$' "/proc/$(node_pids own)/environ"

	echo '[limit]' >>"$override"
	run cell run "$own"
	[[ $output == *"serves.conf:5:2: unknown section [limit]"* ]]
}

@test "health, doctor and up name a mistake in an override or in node.conf" {
	mesh_up 1
	until_so 10 cell health
	mkdir "$CELL_RUNDIR/greeter.cell.d"
	printf '[limits]\nmemroy = 100M\n' >"$CELL_RUNDIR/greeter.cell.d/a.conf"
	echo 'obsevers = ops' >>"$CELL_RUNDIR/node.conf"
	until_so 10 eval '[[ $(cell health greeter) == *a.conf:2:1:* ]]'
	for verb in health doctor up; do
		run cell $verb
		[[ $output == *"a.conf:2:1: unknown key 'memroy'"* ]]
		[[ $output == *"node.conf:"*"unknown key 'obsevers'"* ]]
		[ "$verb" = up ] || [ "$status" -ne 0 ]
	done
	rm -r "$CELL_RUNDIR/greeter.cell.d"
	sed -i s/obsevers/observers/ "$CELL_RUNDIR/node.conf"
	until_so 10 cell health
}

@test "doctor names an override beside a link to node.conf, and its advice works" {
	mesh_up 1
	mkdir "$dir/conf" "$CELL_RUNDIR/greeter.cell.d"
	printf '[sandbox]\nenv = MARK=1\n' >"$CELL_RUNDIR/greeter.cell.d/a.conf"
	mend() { cell doctor --json | jq -r '.findings[] | select(.what == "overrides") | .mend'; }
	[ -z "$(mend)" ]

	mesh_down 1
	mv "$CELL_RUNDIR/node.conf" "$dir/conf"
	ln -s "$dir/conf/node.conf" "$CELL_RUNDIR"
	mesh_again 1
	run cell doctor
	[[ $output == *"greeter.cell.d does not apply: overrides belong in $dir/conf"* ]]
	sh -c "$(mend)"
	[ -z "$(mend)" ]
	cell greeter Ada
	grep -qz MARK=1 "/proc/$(node_pids greeter)/environ"
}

@test "cell init --node-id names the node" {
	mesh_up 1
	cell init --node-id 7 "$dir/other"
	grep -qx 'name = node7' "$dir/other/node.conf"
	run -2 cell init --node-id seven "$dir/other"
}

@test "a no-break space or a bad label in node.conf does not stop nucleus" {
	mesh_up 1 $'labels = a=1\xc2\xa0b=2, c=3:4' $'observers = ops\xa0'
	until_so 10 eval '[[ $(cell nucleus) == *"a=1 b=2"* ]]'
	run cell doctor
	[[ $output == *"node.conf:"*"labels: 'c=3:4' is ignored"* ]]
}

@test "cell run waits for the health of an instance that gets no CPU for a while" {
	mesh_up 1
	cell run greeter
	pid=$(node_pids greeter)
	kill -STOP "$pid"
	cell run greeter 3>&- &
	patient=$!
	run -6 cell run --timeout 3s greeter
	kill -CONT "$pid"
	wait $patient
}
