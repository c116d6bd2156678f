#!/usr/bin/env bats
# A deployed cell has revisions on a node. The resolver is a stand-in that the stories steer.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/placer"

setup() { placer_start; }
teardown() { node_stop; }

label() { cell call "$@" hello Add | jq -r .label; }

# instances: "STATE LABELS" of each, oldest first, between commas
instances() {
	cell call placer List '{"cell": "hello"}' |
		jq -r '[.instances[]? | [.state // "STARTING"] + (.labels // []) | join(" ")] | join(",")'
}
are() { [ "$(instances)" = "$1" ]; }

@test "each instance runs and restarts from its own revision, while that is listed" {
	tally 1 "labels = tier=old" "start = boot" "instances = 2" "max-instances = 3"
	tally 2 "max-instances = 2"
	deploy "" 1 2
	kill -HUP "$core"
	run -4 cell call hello Add
	[[ $output == *"hello is deployed, but no instance"* ]]
	one=$(spawn 1)
	two=$(spawn 2)
	[ "$(label -i "$one") $(label -i "$two")" = "v1 v2" ]
	run ! spawn 2
	[[ $output == *"max-instances is 2" ]]
	run ! spawn 3
	[[ $output == *"NOT_FOUND"*"hello has no revision 3"* ]]

	kill -9 "$(pid_of "$one")"
	until_so 20 are "READY revision=2,READY revision=1 tier=old"
	deploy "" 1
	[ "$(label -i "$two")" = v2 ]
	kill -9 "$(pid_of "$two")"
	until_so 20 are "READY revision=1 tier=old"
}

@test "a revision that fails neither blocks nor hides another one" {
	tally 1
	bundle 2 false "restart = never"
	deploy "" 1 2
	spawn 1
	run ! spawn 2
	[[ $output == *"ended before it was ready"* ]]
	[ "$(label)" = v1 ]
	spawn 1
	[ "$(cell ps --json hello | jq -c '[.instances[].reason]')" = '["",""]' ]
}

@test "an instance has the rights of its own revision, with the node's overrides" {
	bundle 1 trial_cell "[uses]" "other = app"
	bundle 2 trial_cell
	sed -i 's/^exec = hello/& other/' "$CELL_STATEDIR"/registry/bundles/*/hello.cell
	printf '[cell]\nname = other\nexec = %s\n' "$(type -P trial_cell)" >"$BATS_TEST_TMPDIR/cells/other.cell"
	deploy "" 1 2
	one=$(spawn 1)
	two=$(spawn 2)
	deploy "" 2
	cell call -i "$one" hello Nested
	run -5 cell call -i "$two" hello Nested
	mkdir "$CELL_RUNDIR/hello.cell.d"
	printf '[uses]\nother = app\n' >"$CELL_RUNDIR/hello.cell.d/uses.conf"
	cell call -i "$two" hello Nested
}

@test "a deployment takes a name only from the manifest that it replaces, and gives it back" {
	tally 1
	mkdir "$dir/own"
	sed s/v1/own/ "$CELL_STATEDIR/registry/bundles/ab1/hello.cell" >"$dir/own/hello.cell"
	cp "$CELL_STATEDIR/registry/bundles/ab1/hello" "$dir/own"
	cell -q run "$dir/own"
	run ! deploy "" 1
	[[ $output == *"ALREADY_EXISTS"*"$dir/own/hello.cell"* ]]
	run ! cell call placer Set "{\"cell\": \"greeter\", \"replaces\": \"$(realpath "$CELL_BUILD/cells/greeter/greeter.cell")\"}"
	[[ $output == *"ALREADY_EXISTS"*"greeter.cell"* ]]

	deploy "\"replaces\": \"$(realpath "$dir/own/hello.cell")\"" 1
	[ ! -L "$CELL_RUNDIR/manifests/hello.cell" ]
	[ "$(label)" = own ]
	spawn 1
	are "READY,READY revision=1"
	run ! cell run "$dir/own"
	[[ $output == *"hello is deployed; \`cell deploy $(realpath "$dir/own")\`"* ]]
	cell -q retire hello
	run ! cell run hello
	[[ $output == *'`cell scale hello N`'* ]]

	deploy ""
	[ -S "$CELL_RUNDIR/cells/hello.sock" ]
	deploy '"ended": true'
	[ ! -e "$CELL_RUNDIR/cells/hello.sock" ]
	run -3 cell call placer Get '{"cell": "hello"}'
	cell -q run "$dir/own"
	[ "$(label)" = own ]
}

@test "a wrong deployment is refused, and changes nothing" {
	tally 1
	bundle 2 tally_cell "colour = blue"
	deploy '"shed_ms": 7' 1
	before=$(cell call placer Get '{"cell": "hello"}')
	[ "$(jq -r '.revisions[].manifest' <<<"$before")" = registry/bundles/ab1/hello.cell ]
	for wrong in "2:ab2/hello.cell:4" "3:no manifest at" "1 1:its own number" "0:its own number" \
		"1 2 3 4 5:limit 4"; do
		# shellcheck disable=SC2086 # several
		run ! deploy "" ${wrong%%:*}
		[[ $output == *"${wrong#*:}"* ]]
	done
	for path in /etc/hello.cell registry/../../hello.cell; do
		run ! cell call placer Set "{\"cell\": \"hello\", \"revisions\": [{\"number\": 1, \"manifest\": \"$path\"}]}"
		[[ $output == *"is not a path below the state folder" ]]
	done
	[ "$(cell call placer Get '{"cell": "hello"}')" = "$before" ]
}

@test "a deployment outlasts the resolver and an upgrade" {
	tally 1
	tally 2
	deploy "" 1 2
	one=$(spawn 1)
	two=$(spawn 2)
	deploy '"shed_ms": 900' 2
	before=$(cell call placer Get '{"cell": "hello"}')
	node_kill placer
	cell -q upgrade
	until_so 20 are "READY revision=1,READY revision=2"
	[ "$(cell call placer Get '{"cell": "hello"}')" = "$before" ]
	[ "$(label -i "$one")" = v1 ]
	kill -9 "$(pid_of "$one")" "$(pid_of "$two")"
	until_so 20 are "READY revision=2"
	[ "$(label)" = v2 ]
}

@test "the sandbox shows a bundle its own files, and nothing else of the state folder" {
	script_bundle 1 "files = usr"
	ln -s /usr/bin/python3 "$CELL_STATEDIR/registry/bundles/ab1/usr"
	deploy "" 1
	one=$(spawn 1)
	[ "$(cell call hello Echo '{"text": "hi"}' | jq -r .text)" = hi ]
	root=/proc/$(pid_of "$one")/root
	[ -e "$root/app/program.py" ]
	[ "$(ls -A "$root$CELL_STATEDIR")" = hello ]

	bundle 2 tally_cell "[sandbox]" "files = theirs"
	ln -s ../ab1/schema "$CELL_STATEDIR/registry/bundles/ab2/theirs"
	deploy "" 2
	run ! spawn 2
	[[ $output == *"overlaps the node's state directory"* ]]
}

@test "a node trusts only itself to deploy, unless node.conf names others" {
	run -0 cell call placer Deployers
	[ "$(jq -r '"\(.nodes) \(.conf)"' <<<"$output")" = "[\"here$$\"] $CELL_RUNDIR/node.conf" ]
	[ "$(jq -r .memoryFreeBytes <<<"$output")" -gt 1000000 ]
	echo "deployers = a, b" >>"$CELL_RUNDIR/node.conf"
	kill -HUP "$core"
	names_others() { [ "$(cell call placer Deployers | jq -c .nodes)" = '["a","b"]' ]; }
	until_so 10 names_others
}
