#!/usr/bin/env bats
# Variables, secrets as variables, `before` and `cell exec`, on one node.
# shellcheck disable=SC2154,SC2016 # mesh_up sets $dir; the sandbox's shell expands these

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	mesh_up 1
	mkdir -m 755 "$dir/shop"
	cd "$dir/shop" || return
	cp "$(command -v shop_cell)" shop
	cat >shop.cell <<-'INI'
		[sandbox]
		files = migrate
		secret-env = DATABASE_URL=database-url
		[deploy]
		before = sh migrate
		wait = 10ms
	INI
	echo 'echo "$LABEL ${#DATABASE_URL}" >>/state/ran; echo migrated; [ "$LABEL" != bad ]' >migrate
	label one
	printf hunter2 | cell -q secret set database-url --cell shop
}

teardown() { mesh_stop; }

label() { printf '[app]\ncells = shop\nvariable.LABEL = %s\n' "$1" >store.app; }
runs() { [ "$(cell call shop add '{}' | jq -r .label)" = "$1" ]; }
ran() { [ "$(paste -sd, "$CELL_STATEDIR/shop/ran")" = "$1" ]; }
audited() {
	cell audit list --limit 0 --json |
		jq -e --arg line "$1" --arg status "$2" 'any(.entries[].arguments; .command == $line and .status == $status)'
}
health_says() { cell health 2>&1 | grep -q "$1"; }
instance_has() { tr '\0' '\n' <"/proc/$(node_pids shop)/environ" | grep -qx "$1"; }

@test "before runs once for each new version, and its failure stops the deploy" {
	cell deploy --plan --json | jq -e '[.changes[] | [.what, .next]] |
		contains([["before", "sh migrate"], ["variable.LABEL", "one"]])'
	cell deploy --instances 2 --json | jq -e .
	cell deploy
	cell restart shop
	ran 'one 7'
	label bad
	run -1 cell deploy
	[[ $output == *migrated*'`before` of shop exited with status 1, so nothing was deployed'* ]]
	runs one
	label two
	cell deploy
	runs two
	cell rollout undo store
	runs one
	label bad
	cell deploy --accept no-before
	ran 'one 7,bad 7,two 7'
}

@test "a killed deploy ends its before, and the next one runs it again" {
	echo 'exec 9>/state/lock; flock 9; echo "$LABEL" >>/state/ran; [ -e /state/go ] || exec sleep 600' >migrate
	cell deploy 3>&- &
	until_so 60 ran one
	run ! cell deploy
	[[ $output == *'another command is changing store'* ]]
	kill -9 $!
	until_so 20 flock -n "$CELL_STATEDIR/shop/lock" touch "$CELL_STATEDIR/shop/go"
	cell deploy
	ran one,one
}

@test "a secret is a variable, is shown nowhere, and changes with the next start" {
	cell secret revoke database-url shop
	run ! cell deploy --plan
	[[ $output == *'run: cell secret grant database-url shop'* ]]
	cell secret grant database-url shop
	cell deploy
	instance_has DATABASE_URL=hunter2
	run -1 grep -rsl hunter2 "$dir"
	run ! grep -s 'hunter[2]' /proc/[0-9]*/cmdline
	printf swordfish | cell secret set database-url 2>&1 | grep 'run: cell restart shop'
	until_so 20 sh -c 'cell logs shop | grep -q "event=secret_changed name=database-url"'
	instance_has DATABASE_URL=hunter2
	until_so 20 health_says 'shop has an old value of the secret database-url .*run: cell restart shop'
	cell -q retire secret
	until_so 30 health_says 'shop has an old value'
	cell restart shop
	until_so 20 instance_has DATABASE_URL=swordfish
	until_so 20 cell -q health secret
	cell secret revoke database-url shop
	until_so 20 health_says 'shop still has the secret database-url .*run: cell secret grant database-url shop'
	run ! cell exec shop -- true
	[[ $output == *'run: cell secret grant database-url shop'* ]]
	run ! cell restart shop
	[[ $output == *'run: cell secret grant database-url shop'* ]]
}

@test "cell exec has the sandbox, stdin, a terminal and the exit status, and is audited" {
	cell deploy
	[ "$(echo in | cell exec shop -- sh -c 'echo $(cat) $LABEL $DATABASE_URL $PWD $(cat /state/ran)')" = \
		'in one hunter2 /app one 7' ]
	run -42 cell exec shop -- sh -c 'exit 42'
	run -127 cell exec shop -- absent
	run ! cell exec shop -- ls "$CELL_RUNDIR"
	run ! cell exec shop -- touch /app/new
	python3 - <<-'PY'
		import os, pty

		def shell() -> tuple[int, int]:
		    pid, terminal = pty.fork()
		    if pid == 0:
		        os.execlp("cell", "cell", "exec", "shop", "--", "sh", "-c", "stty size </dev/tty && exec cat")
		    shown = b""
		    while b"0 0" not in shown:
		        shown += os.read(terminal, 1000)
		    return pid, terminal

		pid, terminal = shell()
		os.write(terminal, b"\x03")
		assert os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == 130
		pid, terminal = shell()
		os.close(terminal)
		assert os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == 129
	PY
	until_so 20 audited "cell exec -- shop sh -c 'exit 42'" 42
}
