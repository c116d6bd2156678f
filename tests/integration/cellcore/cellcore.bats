#!/usr/bin/env bats
# A node's life by the commands: made, started, looked at, killed, ended.

load "$CELL_TOP/tests/lib/until"

setup() {
	node_folder node
	unset XDG_RUNTIME_DIR
}

teardown() {
	cell -q down --force || true
	rm -rf "$dir"
}

# processes_of DIR: how many have the run directory in their arguments
processes_of() { pgrep -fc -- "--rundir $1" || true; }

is_gone() { [ "$(processes_of "$dir/run")" -eq 0 ]; }

field() { jq -r "$1"; }

@test "init makes a place once" {
	run -0 cell init --name here
	[[ $output == *"made $dir/run (next: cell up)" ]]
	[ "$(stat -c %a "$CELL_RUNDIR")" = 700 ]
	grep -q '^name = here' "$CELL_RUNDIR/node.conf"
	echo '; mine' >>"$CELL_RUNDIR/node.conf"
	run -0 cell init
	[[ $output == *"is a run directory already" ]]
	[ "$(tail -n 1 "$CELL_RUNDIR/node.conf")" = "; mine" ]
	[ "$(cell init --json | field .made)" = false ]
	[ "$(cell init --json "$dir/other" | field .made)" = true ]
	run -2 cell init -n 'a b' "$dir/third"
	[ ! -e "$dir/third" ]
}

@test "init gives a node another name, and changes nothing else" {
	cell init
	sed 's/^; name = node1$/name = other/' "$CELL_RUNDIR/node.conf" >"$dir/wanted"
	run cell init --name other
	[[ $output == *"$dir/run is called other from its next start on" ]]
	cmp "$CELL_RUNDIR/node.conf" "$dir/wanted"
	cell init --name again
	sed -i 's/^name = other$/name = again/' "$dir/wanted"
	cmp "$CELL_RUNDIR/node.conf" "$dir/wanted"
	printf '[node]\nlog =\n' >"$CELL_RUNDIR/node.conf"
	cell init --name third
	[ "$(cat "$CELL_RUNDIR/node.conf")" = "$(printf '[node]\nname = third\nlog =')" ]
}

@test "init gives no other name to a node that a mesh knows" {
	cell -q init --name here
	mkdir -p "$CELL_STATEDIR/gateway"
	printf '# name, state, key\nhere member k1\ngone removed k2\n' >"$CELL_STATEDIR/gateway/members"
	# Alone it may have another.
	cell -q init --name there
	sed -i 's/^here/there/; s/removed/member/' "$CELL_STATEDIR/gateway/members"
	run -1 cell init --name other
	[[ $output == *"the other nodes of its mesh know this one as 'there'"*"cell gateway leave"* ]]
	grep -q '^name = there$' "$CELL_RUNDIR/node.conf"
	cell -q init --name there
	# Whoever changed the file by hand may take that back.
	sed -i 's/^name = .*/name = other/' "$CELL_RUNDIR/node.conf"
	cell -q init --name there
}

@test "the standard place of a node keeps its node.conf when the machine starts again" {
	cat >"$dir/story" <<-'SH'
		cd / && unset CELL_RUNDIR CELL_STATEDIR
		cell -q init --name mine
		[ -L "$run/node.conf" ]
		rm -r "$run"
		cell -q init
		grep '^name = mine$' "$run/node.conf"
		cell -q init --name other
		rm -r "$run"
		# So does systemd.
		mkdir "$run" && ln -s "$conf" "$run/node.conf"
		grep '^name = other$' "$run/node.conf"
		rm "$conf"
		cell -q init --name third
		[ -L "$run/node.conf" ]
		grep '^name = third$' "$conf"
	SH
	if [ "$(id -u)" -eq 0 ]; then
		unshare -m true 2>/dev/null || skip "no mount namespace: not permitted here"
		run=/run/cell conf=/etc/cell/node.conf unshare -m \
			sh -euc 'mount -t tmpfs none /run; mount -t tmpfs none /etc; . "$0"' "$dir/story"
	else
		mkdir "$dir/xdg"
		XDG_RUNTIME_DIR=$dir/xdg HOME=$dir run=$dir/xdg/cell conf=$dir/.config/cell/node.conf \
			sh -eu "$dir/story"
	fi
}

@test "a node without a session keeps its state where it lasts, also that of earlier days" {
	unshare --map-root-user --mount true 2>/dev/null || skip "no mount namespace: not permitted here"
	mkdir -p "$dir/tmp/home" "$dir/tmp/far"
	cat >"$dir/tmp/story" <<-'SH'
		cd / && unset CELL_RUNDIR CELL_STATEDIR TMPDIR XDG_STATE_HOME XDG_CONFIG_HOME
		trap 'cell -q down --force' EXIT
		statedir() { cell up --json 2>/dev/null | jq -r .statedir; }
		earlier() {
			mkdir -p /tmp/cell-1000/state/greeter
			chmod 700 /tmp/cell-1000 /tmp/cell-1000/state
			echo "$1" >/tmp/cell-1000/state/greeter/counter
		}
		earlier 1
		printf '[node]\nname = early\n' >/tmp/cell-1000/node.conf
		# In its place, then with a home on another file system.
		for HOME in /tmp/home /tmp/far; do
			export HOME
			cell up 2>&1 | grep "moved /tmp/cell-1000/state to $HOME/.local/state/cell"
			[ "$(statedir)" = "$HOME/.local/state/cell" ]
			[ "$(cat "$HOME/.local/state/cell/greeter/counter")" = 1 ]
			[ ! -e /tmp/cell-1000/state ]
			# Who has a session finds it, too.
			XDG_RUNTIME_DIR=/tmp/session cell up 2>&1 | grep "early is running already"
			cell -q down
			earlier 1
		done
		grep "name = early" /tmp/home/.config/cell/node.conf
		# There is another node's state: each keeps its own.
		earlier 2
		[ "$(statedir)" = /tmp/cell-1000/state ]
		cell doctor | grep "state directory .*/tmp/cell-1000/state.* lost when the machine stops"
		cell -q down
		[ "$(cat "$HOME/.local/state/cell/greeter/counter")" = 1 ]
		[ "$(cat /tmp/cell-1000/state/greeter/counter)" = 2 ]
		# No home: better here than nowhere.
		rm -r /tmp/cell-1000
		export HOME=/proc/nobody
		[ "$(statedir)" = /tmp/cell-1000/state ]
		cell -q down
	SH
	# The new /tmp must not hide a build folder that is in the old one.
	run unshare --map-root-user --mount sh -euc 'case $1 in /tmp/*)
			mkdir -p "$0/${1#/tmp/}"
			mount --rbind "$1" "$0/${1#/tmp/}"
		esac
		mount --rbind "$0" /tmp
		mount -t tmpfs none /tmp/far
		PATH=$1/bin:$1/tests/bin:$PATH
		exec unshare --user --map-user=1000 --map-group=1000 sh -eux /tmp/story' \
		"$dir/tmp" "$(realpath "$CELL_BUILD")" 3>&-
	[ "$status" -eq 0 ]
}

@test "a clean-up of /tmp leaves a running node alone" {
	cell -q up
	# systemd-tmpfiles goes round folders that it cannot lock.
	for folder in "$CELL_RUNDIR" "$CELL_STATEDIR"; do
		run -1 flock --nonblock "$folder" true
	done
	cell -q down
	flock --nonblock "$CELL_RUNDIR" true
}

@test "up starts a node, and says so the second time" {
	run -0 cell up
	[[ $output == *"is up (pid "* ]]
	pid=$(cell up --json | field .pid)
	[ "$(cell up --json | field '.pid, .started' | paste -sd' ')" = "$pid false" ]
	run -0 cell up
	[[ $output == *"is running already (pid $pid, $dir/run)" ]]
	[ "$(processes_of "$dir/run")" -eq 2 ]
	cell -q run greeter
	run -0 cell down
	[[ $output == *"all of its "*" processes are gone" ]]
	# cellcore and who watches it, the greeter and its bwrap at least.
	[ "$(grep -o '[0-9]* processes' <<<"$output" | cut -d' ' -f1)" -ge 4 ]
	[ "$(processes_of "$dir/run")" -eq 0 ]
	[ ! -e "$CELL_RUNDIR/core.sock" ]
	run -0 cell down
}

@test "up says why a node does not come up" {
	cell -q init
	echo 'resolvr = nucleus' >>"$CELL_RUNDIR/node.conf"
	run -1 cell up
	[[ $output == *"did you mean 'resolver'?"* ]]
	[[ $output == *"cellcore did not start (its log: $dir/run/log/cellcore.log)"* ]]
	[ "$(processes_of "$dir/run")" -eq 0 ]
}

@test "up comes back after cellcore was killed, over what it left" {
	cell -q up
	cell -q run greeter
	pid=$(cell up --json | field .pid)
	# Its parent first, or it would start a new one.
	kill -9 "$(ps -o ppid= -p "$pid")" "$pid"
	run -0 cell up
	[ "$(cell up --json | field .pid)" -ne "$pid" ]
	[ "$(cell call greeter greet '{"name":"Ada"}')" = '{"text":"Hello, Ada!","number":"1"}' ]
}

@test "up waits for the lock of a cellcore that is still dying" {
	cell -q init
	sh -c 'echo $$' >"$CELL_RUNDIR/cellcore.pid"
	trace=$BATS_TEST_TMPDIR/trace
	{
		flock 8
		until_so 60 grep -qs 'cellcore.pid>, LOCK_EX.*EAGAIN' "$trace" 3>&- &
	} 8<"$CELL_RUNDIR/cellcore.pid"
	holder=$!
	# LeakSanitizer cannot work under a tracer.
	ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 strace -Dfqqy -e trace=flock -o "$trace" cell -q up 3>&-
	wait "$holder"
}

@test "its parent starts a cellcore that crashed" {
	cell -q up
	pid=$(cell up --json | field .pid)
	kill -KILL "$pid"
	# The next answer comes from a new one.
	until cell ps >/dev/null 2>&1 && [ "$(cat "$CELL_RUNDIR/cellcore.pid")" -ne "$pid" ]; do
		[ "$((tries++))" -lt 200 ]
		sleep 0.05
	done
	cell -q down
	[ "$(processes_of "$dir/run")" -eq 0 ]
}

@test "TERM ends a cellcore in order, also while it starts" {
	strace -o /dev/null true || skip "no strace: not permitted here"
	mkdir -m 700 "$CELL_RUNDIR"
	printf '[node]\nlog =\nresolver =\ngateway =\n' >"$CELL_RUNDIR/node.conf"
	# The signal comes when it locks its pid file. A traced process cannot look for leaks.
	for watch in "" --watch; do
		ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 strace -f -o /dev/null -e trace=flock \
			-e inject=flock:signal=TERM:when=1 timeout 20 cellcore $watch --rundir "$CELL_RUNDIR" 3>&-
		[ ! -e "$CELL_RUNDIR/cellcore.pid" ]
	done
}

@test "TERM ends a node whose parent waits to start a cellcore again" {
	cell -q up
	pid=$(cell up --json | field .pid)
	parent=$(($(ps -o ppid= -p "$pid")))
	# Each crash doubles the pause. What a cellcore has just forked has its name, too.
	for pause_ms in 100 200 400 800; do
		until_so 10 pgrep -P "$parent" -F "$CELL_RUNDIR/cellcore.pid" -x cellcore >"$dir/child"
		kill -KILL "$(cat "$dir/child")"
		until_so 10 grep -q "again_in_ms=$pause_ms" "$CELL_RUNDIR/log/cellcore.log"
	done
	kill "$parent"
	until_so 10 is_gone
}

@test "down kills what does not answer, if forced" {
	cell -q up
	pid=$(cell up --json | field .pid)
	kill -STOP "$pid"
	run -6 cell down
	[[ $output == *"the node at $dir/run does not answer (cell down --force kills)" ]]
	run -0 cell down --force
	[ "$(processes_of "$dir/run")" -eq 0 ]
	hash=$(printf %s "$(realpath "$dir/run")" | b2sum -l 128 | cut -c1-8)
	[ -z "$(find /sys/fs/cgroup -type d -path "*/cell/*-$hash" 2>/dev/null)" ]
}

@test "down ends the node, not whoever has the number in its pid file" {
	cell -q up
	sleep 1000 3>&- &
	stranger=$!
	pid=$(cell up --json | field .pid)
	kill -STOP "$pid"
	# As in a container: there the number is another's.
	echo "$stranger" >"$CELL_RUNDIR/cellcore.pid"
	run cell down --force
	kill "$stranger"
	[ "$status" -eq 0 ]
	[ "$(processes_of "$dir/run")" -eq 0 ]
}

@test "down ends a node whose processes it cannot see, or says that it cannot" {
	elsewhere="unshare --map-root-user --pid --fork --mount-proc"
	$elsewhere true 2>/dev/null || skip "no pid namespace: not permitted here"
	cell -q up
	run -0 $elsewhere cell down
	[[ $output == *"the node at $dir/run is down" ]]
	# From there it sees only the lock, which cellcore gives up just before it exits.
	until_so 10 is_gone
	cell -q up
	pid=$(cell up --json | field .pid)
	kill -STOP "$pid"
	run -1 $elsewhere cell down --force
	[[ $output == *"are not visible from"*"stop it there" ]]
	kill -CONT "$pid"
}

@test "another user's node is said to be that user's" {
	[ "$(id -u)" -eq 0 ] || skip "only root can be another user"
	cell -q up
	# The tree may be where no other user gets to.
	cp "$CELL_BUILD"/bin/cell{,-ps,-greeter,-down,-doctor} "$CELL_BUILD/lib/libcell.so.0" "$dir"
	export LD_LIBRARY_PATH=$dir
	for words in ps "greeter Ada" "down --force"; do
		# shellcheck disable=SC2086 # words
		run -5 setpriv --reuid 65534 --regid 65534 --clear-groups "$dir/cell" $words
		[[ $output == *"the node at $dir/run belongs to user 0"* ]]
	done
	# He sees the node's socket, too, and is not told to start it.
	chmod 755 "$dir/run"
	run setpriv --reuid 65534 --regid 65534 --clear-groups "$dir/cell" doctor
	grep -A 1 "the node at $dir/run belongs to user 0" <<<"$output" | grep "mend: .*CELL_RUNDIR=DIR"
	cell ps
}

@test "Ctrl-C lets a node in the foreground finish its calls" {
	cell -q init
	printf '[cell]\nname = trial\nexec = %s\n' "$(command -v trial_cell)" >"$dir/trial.cell"
	mkfifo "$dir/keys"
	script -qec "cell up --foreground" /dev/null <"$dir/keys" >"$dir/said" 3>&- &
	node=$!
	exec 4>"$dir/keys"
	until cell -q run "$dir/trial.cell" 2>/dev/null; do sleep 0.02; done
	cell call trial sleep '{"ms": 1000, "tag": 7}' >"$dir/answer" 3>&- 4>&- &
	call=$!
	until [ "$(cell top --json --once -n 20ms trial | field '.instances[0].in_flight')" = 1 ]; do :; done
	printf '\003' >&4
	wait "$call"
	[ "$(field .tag <"$dir/answer")" = 7 ]
	exec 4>&-
	wait "$node"
}

# Run a command as an ordinary user of a machine that has no cgroups.
without_cgroups() {
	unshare --map-root-user --mount true 2>/dev/null || skip "no mount namespace: not permitted here"
	unshare --map-root-user --mount sh -euc 'mount -t tmpfs -o ro none /sys/fs/cgroup
		exec unshare --user --map-user=1000 --map-group=1000 "$@"' - "$@" 3>&-
}

@test "memory and CPU are known without cgroups, too" {
	cat >"$dir/story" <<-'SH'
		trap 'cell -q down --force' EXIT
		cell -q up
		cell -q run greeter
		cell ps --json greeter
	SH
	without_cgroups sh -eu "$dir/story" >"$dir/said"
	field '.instances[0] | .memory_bytes > 100000 and .cpu_us > 0' <"$dir/said" | grep true
}

@test "what a cell left behind ends with it, or with the node, also without cgroups" {
	cat >"$dir/leaver" <<-SH
		#!/bin/sh
		sleep 1001 &
		with=\$!
		setsid sleep 1002 &
		until [ \$(ps -o sid= -p \$!) -eq \$! ]; do :; done
		echo "\$with \$!" >"$dir/leaver.pids"
		exit 1
	SH
	chmod 755 "$dir/leaver"
	install -m 666 /dev/null "$dir/leaver.pids"
	printf '[cell]\nname = leaver\nexec = %s\nrestart = never\n' "$dir/leaver" >"$dir/leaver.cell"
	cat >"$dir/story" <<-'SH'
		trap 'cell -q down --force' EXIT
		printf '[node]\nlog =\nresolver =\ngateway =\n' >"$CELL_RUNDIR/node.conf"
		cell -q up --no-sandbox
		if cell -q run "$dir/leaver.cell"; then exit 1; fi
		read -r with apart <"$dir/leaver.pids"
		while kill -0 "$with"; do sleep 0.01; done
		kill -0 "$apart"
		cell -q down
		! kill -0 "$apart"
	SH
	mkdir -m 700 "$CELL_RUNDIR"
	export dir
	run -0 without_cgroups sh -eux "$dir/story"
}

@test "as the first process of a container it collects everybody's orphans" {
	unshare --map-root-user --pid --fork true 2>/dev/null || skip "no pid namespace: not permitted here"
	cat >"$dir/check" <<-'SH'
		(sleep 0.05 & echo $! >"$dir/orphan")
		while kill -0 "$(cat "$dir/orphan")"; do sleep 0.01; done
		echo right >"$dir/result"
		kill -TERM 1
	SH
	for watch in "" --watch; do
		dir=$dir timeout 20 unshare --map-root-user --pid --fork --mount-proc --kill-child \
			sh -c 'sh "$dir/check" 2>/dev/null & exec "$@"' - cellcore $watch --rundir "$CELL_RUNDIR" 3>&-
		[ "$(cat "$dir/result")" = right ]
		rm "$dir/result"
	done
}

is_connected() { [ "$(cell ps "$1" --json | field '.instances[0].connections')" -gt 0 ]; }

@test "run starts another instance if the one that it finds is killed" {
	cell -q up
	old=$(cell run greeter --json | field .pid)
	until_so 10 eval '! is_connected greeter'
	kill -STOP "$old"
	cell run greeter --json >"$dir/new" 3>&- &
	until_so 10 is_connected greeter
	kill -9 "$old"
	wait $!
	[ "$(field .pid <"$dir/new")" -ne "$old" ]
}

@test "run succeeds when the cell can be called, and is not run twice" {
	cell -q up
	run -0 cell run greeter
	[[ $output == *"greeter "*" is ready (pid "* ]]
	first=$(cell run greeter --json | field .instance)
	[ "$(cell run greeter --json | field .instance)" -eq "$first" ]
	[ "$(cell run --new greeter --json | field .instance)" -gt "$first" ]
	[ "$(cell ps greeter --json | field '.instances | length')" -eq 2 ]
	run -0 cell health greeter
	[ "$(cell health greeter --json | field .healthy)" = true ]
	run -0 cell retire greeter
	[[ $output == *"2 instances of greeter are gone" ]]
	run -8 cell health greeter
	run -3 cell retire greeter
}

@test "what the node needs is back after it was retired, and health tells when it is not" {
	cell -q up
	run -0 cell retire log
	[[ $output == *"a new one starts: it is the node's log"* ]]
	cell logs >/dev/null
	until cell health >/dev/null 2>&1; do sleep 0.05; done
	cell -q down
	sed -i 's/^log = .*/log = lgo/' "$CELL_RUNDIR/node.conf"
	cell -q up
	run -8 cell health
	[[ $output == *" -  lgo "*"unhealthy"*"does not run; node.conf: log = lgo"* ]]
	[ "$(cell health --json | field '.instances[] | select(.cell == "lgo") | .healthy')" = false ]
}

@test "a disabled cell runs for nobody until it is enabled, also after a restart" {
	cell -q up
	cell -q run greeter
	run -0 cell disable greeter
	[[ $output == *"greeter does not run here any more"* ]]
	for _ in 1 2; do
		[ -z "$(cell ps --json | field '.instances[] | select(.cell == "greeter") | .cell')" ]
		[ "$(cell disable --json | field '.disabled[]')" = greeter ]
		cell ps -a | grep -q '^ *-  greeter *disabled'
		run -4 cell greeter Ada
		[[ $output == *"greeter is disabled on "*"cell enable greeter"* ]]
		run -1 cell run greeter
		cell -q down
		cell -q up
	done
	cell -q enable greeter
	cell greeter Ada
	[ -z "$(cell disable --json | field '.disabled[]')" ]
	run -3 cell disable gretter
	[[ $output == *"did you mean 'greeter'?"* ]]
	run -1 cell disable log
	[[ $output == *"log is the node's log"* ]]
}

@test "a forgotten cell is known no more, and can be run again" {
	cell -q up
	mkdir "$dir/mine"
	printf '[cell]\nname = mine\nexec = %s\n' "$CELL_BUILD/cells/greeter/greeter" >"$dir/mine/mine.cell"
	cell -q run "$dir/mine"
	run -0 cell forget mine
	[[ $output == *"mine is forgotten (cell run $dir/mine/mine.cell "* ]]
	run -3 cell run mine
	[ -z "$(cell ps -a --json | field '.. | .cell? | select(. == "mine")')" ]
	cell -q run "$dir/mine"
	run -1 cell forget greeter
	[[ $output == *"cell disable greeter"* ]]
	run -3 cell forget mne
	[[ $output == *"did you mean 'mine'?"* ]]
	mv "$dir/mine" "$dir/moved"
	run -0 cell forget mine
	[[ $output == *"(cell run PATH makes"* ]]
}

@test "run says why a cell is not ready" {
	cell -q up
	run -3 cell run gretter
	[[ $output == *"did you mean 'greeter'?"* ]]
	mkdir "$dir/bad"
	printf '[cell]\nexec = /bin/false\n[uses]\nnosuchcell = app\n' >"$dir/bad/bad.cell"
	run -3 env -C "$dir" cell run bad
	[[ $output == *'`cell run ./bad`'* ]]
	run -8 cell run "$dir/bad"
	[[ $output == *"exited with status 1"* ]]
	[[ $output == *"bad uses 'nosuchcell', which this node does not know"* ]]
	mkdir "$dir/says"
	printf '#!/bin/sh\necho "says: no such port" >&2\nexit 1\n' >"$dir/says/says"
	chmod +x "$dir/says/says"
	printf '[cell]\nexec = says\n' >"$dir/says/says.cell"
	run -8 cell run "$dir/says"
	[[ $output == *"exited with status 1 (\`cell logs says\`); it said: says: no such port" ]]
	printf '[cell]\nexce = /bin/false\n' >"$dir/bad/typo.cell"
	run -2 cell run "$dir/bad"
	[[ $output == *"holds 2 manifests; which one?"* ]]
	run -2 cell run "$dir/bad/typo.cell"
	[[ $output == *"typo.cell:2:1: unknown key 'exce'; did you mean 'exec'?"* ]]
	run -3 cell run "$dir/nothing"
	run -2 cell run --load greeter
}

@test "what keeps a part of the node from its work is said by up, run and doctor" {
	export CELL_GATEWAY_TRANSPORT=no
	why="CELL_GATEWAY_TRANSPORT=no: not auto, quic or tls"
	run -0 cell up
	[[ $output == *"the node's gateway is unhealthy: "*"$why"* ]]
	run -8 cell run gateway
	[[ $output == *"ended before it was ready: $why"* ]]
	run -1 cell doctor
	[[ $output == *"gateway is unhealthy: "*"$why"* ]]
}

@test "up waits for a slow part of the node until that is ready, or has ended" {
	cell -q init
	sed -i 's/^gateway = .*/gateway = late/' "$CELL_RUNDIR/node.conf"
	mkdir -p "$CELL_RUNDIR/manifests" "$dir/late"
	ln -s "$dir/late/late.cell" "$CELL_RUNDIR/manifests/"
	printf '[cell]\nexec = late\nrestart = never\ninit = yes\n' >"$dir/late/late.cell"
	printf '#!/bin/sh\nsleep 3\nexit 5\n' >"$dir/late/late"
	chmod +x "$dir/late/late"
	run -0 cell up
	[[ $output == *"the node's gateway is unhealthy: late/"*" ended before it was ready: exited with status 5"* ]]
}

@test "every verb says that there is no such cell, and which was meant" {
	cell -q up
	for words in "logs greter" "logs -f greter" "logs greter --set debug" "health greter" "ps greter" \
		"retire greter" "spy greter" "top --once greter" "describe greter" "pinger greter"; do
		# shellcheck disable=SC2086 # words
		run -3 cell $words
		[[ $output == *"did you mean 'greeter'?"* ]]
	done
	# It is known and silent: no error.
	cell logs greeter
}

@test "a command's name in place of a cell leads to the command" {
	cell -q up
	for words in "deploy chaos" "run chaos" "call chaos tell" "logs chaos"; do
		# shellcheck disable=SC2086 # words
		run -3 cell $words
		[[ $output == *"'chaos' is a command (run: cell chaos --help)"* ]]
	done
	# The greeter is both.
	run -3 cell describe greeter nothing
	[[ $output == *nothing* ]]
}

@test "ps lists what runs, and with -a what could" {
	cell -q init
	sed -i -E 's/^(log|resolver|gateway) =/; &/' "$CELL_RUNDIR/node.conf"
	cell -q up
	run -0 cell ps
	[[ $output == *"nothing runs here"* ]]
	cell ps -a | grep -q '^ *-  greeter'
	cell -q run greeter
	[ "$(cell ps | awk 'NR == 2 { print $2, $3 }')" = "greeter ready" ]
	[ "$(cell ps --json | field '.instances[0].state')" = ready ]
	run -3 cell ps gretter
	# No colours for what is no terminal, unless they are asked for.
	[ "$(cell ps | grep -c $'\033')" -eq 0 ]
	[ "$(cell ps --color always | grep -c $'\033')" -gt 0 ]
}

@test "ps and ps --mesh fit a terminal of 80 columns" {
	cell -q init --name a-node-with-quite-a-long-name
	cell -q up
	cell -q run greeter
	for words in ps "ps -a" "ps --mesh"; do
		script -qec "stty cols 80; cell --color never $words" /dev/null </dev/null >"$dir/shown"
		sed -i 's/\r$//' "$dir/shown"
		grep -q ' greeter *ready ' "$dir/shown"
		! LC_ALL=C.UTF-8 grep -E '^.{81}' "$dir/shown" || return 1
	done
	# A program that reads it gets all.
	[[ "$(cell ps --mesh | head -n 1)" == NODE*SANDBOX*NOTE ]]
}

@test "nothing wakes a node that has nothing to do" {
	# Without -q it waits for the log, the resolver and the gateway.
	# cellcore follows the machine's mounts, which other stories change if they are root's.
	if unshare --mount true 2>/dev/null; then unshare --mount cell up; else cell up; fi
	cell greeter Ada
	processes=$(pgrep -f -- "--rundir $dir/run"; cell ps --json | field '.instances[] | select(.pid > 0).pid')
	[ "$(wc -l <<<"$processes")" -ge 5 ]
	switches() { for pid in $processes; do grep ^voluntary_ctxt "/proc/$pid/status"; done; }
	# What starting and the call left to do is done once.
	for _ in 1 2 3 4 5; do
		before=$(switches)
		sleep 3
		[ "$(switches)" != "$before" ] || return 0
	done
	diff <(echo "$before") <(switches)
	return 1
}

@test "a rundir of another user is not taken for ours" {
	[ "$(id -u)" -eq 0 ] || skip "only root can give a folder away"
	mkdir -p "$dir/project/rundir" "$dir/project/src"
	CELL_RUNDIR=$dir/project/rundir cell -q up --statedir "$dir/project/state"
	cd "$dir/project/src"
	[ -n "$(env -u CELL_RUNDIR cell doctor | grep "$dir/project/rundir")" ]
	chown 12345 "$dir/project/rundir"
	[ -z "$(env -u CELL_RUNDIR cell doctor | grep "$dir/project/rundir")" ]
	CELL_RUNDIR=$dir/project/rundir cell ps
	chown 0 "$dir/project/rundir"
	cell -q --rundir "$dir/project/rundir" down
}

@test "the nearest rundir above is taken, as git finds its folder" {
	# As many systems set it for users with a group of their own.
	umask 002
	mkdir -p "$dir/project/rundir/node1" "$dir/project/src/deep"
	unset CELL_STATEDIR
	# Exported, so that teardown ends this one whatever happens.
	export CELL_RUNDIR=$dir/project/rundir/node1
	cell -q up
	cd "$dir/project/src/deep"
	[ "$(env -u CELL_RUNDIR cell up --json | field .rundir)" = "$dir/project/rundir/node1" ]
	[ -d "$dir/project/rundir/node1/state" ]
	cd /
	run -0 env -u CELL_RUNDIR cell --rundir "$dir/project/rundir/node1" down
}

@test "a run directory that another group may write to is refused" {
	[ "$(id -u)" -eq 0 ] || skip "needs root"
	mkdir -p "$CELL_RUNDIR"
	chgrp daemon "$CELL_RUNDIR"
	chmod 775 "$CELL_RUNDIR"
	run ! cell up
	[[ $output == *"chmod go-w"* ]]
}

@test "doctor finds what is wrong, and the line that mends it" {
	cell -q init
	run cell doctor
	[ "$status" -eq 0 ] || [ "$status" -eq 1 ]
	[[ $output == *"ok    cellcore"* ]]
	[ "$(cell doctor --json | field '.findings | length')" -gt 10 ]
	chmod 777 "$CELL_RUNDIR"
	run -1 cell doctor
	[[ $output == *"others may write to it"* ]]
	[[ $output == *"mend: chmod 700 $dir/run"* ]]
	chmod 700 "$CELL_RUNDIR"
	python3 -c 'import socket, sys; s = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET); s.bind(sys.argv[1])' \
		"$CELL_RUNDIR/core.sock"
	run cell doctor
	[[ $output == *"core.sock is stale: no process listens on it"* ]]
	run -0 cell up
	[[ "$(cell doctor)" == *"core.sock is listened to"* ]]
}

@test "doctor looks at the node that runs: its state directory, its cells" {
	cell -q up --statedir "$dir/elsewhere"
	[[ "$(cell doctor)" == *"state directory"*"$dir/elsewhere"* ]]
	printf '[cell]\nname = bad\nexec = /bin/false\n' >"$dir/bad.cell"
	run cell run "$dir/bad.cell"
	until cell ps | grep -q failed; do sleep 0.02; done
	run -1 cell doctor
	[[ $output == *"bad has failed: exited with status 1"*"mend: cell logs bad, then: cell run bad"* ]]
}

@test "without user namespaces each command says that, and what to do" {
	# As many as there are now may be made, and no more: what a container without them is like.
	[ "$(unshare --map-root-user sh -c 'echo 1 >/proc/sys/user/max_user_namespaces && echo yes')" = yes ] ||
		skip "no user namespace to forbid others in"
	cat >"$dir/story" <<-'SH'
		trap 'cell -q down --force' EXIT
		if cell up; then exit 1; fi
		# A service manager starts it without that check.
		cell -q init
		cellcore &
		until cell ps >/dev/null 2>&1; do sleep 0.05; done
		for words in up "greeter Ada" "run greeter" "logs greeter" doctor; do
			cell $words 2>&1 | tr '\n' ' ' | grep "user.max_user_namespaces is reached.*CELL_SANDBOX="
		done
		# Once, not for each cell that the node needs.
		for words in up doctor; do
			[ "$(cell $words 2>&1 | grep -c max_user_namespaces)" -eq 1 ]
		done
	SH
	run unshare --map-root-user sh -euc 'echo 1 >/proc/sys/user/max_user_namespaces
		exec unshare --user --map-user=1000 --map-group=1000 sh -eux "$0"' "$dir/story" 3>&-
	echo "$output"
	[ "$status" -eq 0 ]
}

@test "up names the parts of node.conf that are not there" {
	cell -q init
	[[ "$(cell up 2>&1)" != *"no such cell"* ]]
	cell -q down
	sed -i 's/^resolver = .*/resolver = nucleuss/' "$CELL_RUNDIR/node.conf"
	run -0 cell up
	[[ $output == *"node.conf has resolver = nucleuss, but no such cell is known"* ]]
}
