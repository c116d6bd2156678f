#!/usr/bin/env bats
# The mode landlock and the setting `sandbox`, in containers without user namespaces.
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/lib/until"
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/restricted"

setup() {
	skip_if_sanitized
	restricted_setup
	node_folder landlock
	export HOME=$dir CELL_TELEMETRY_HTTP=off HERE=$BATS_TEST_DIRNAME
	compile_by_make
	cd "$dir" || return
	cc -shared -fPIC -o old.so "$HERE/old_landlock.c"
}

teardown() { rm -rf "${dir:-}"; }

# story UID: run the script on stdin in a container. `fails STATUS TEXT COMMAND...` checks a refusal.
story() {
	cat >story <<-'SH'
		fails() {
			local wanted=$1 text=$2 status=0
			shift 2
			"$@" >said 2>&1 || status=$?
			cat said
			[ "$status" -eq "$wanted" ]
			grep -q -- "$text" said
		}
		mode() { cell -q up --json | jq -r .sandbox; }
	SH
	cat >>story
	restricted_run "$1" "$dir" bash -eux story </dev/null
}

# attempts UID ABI MODE: what succeeds for a cell with the network, which the node has started
attempts() {
	rm -rf run state attempts
	mkdir attempts
	cp "$HERE/attempts.py" attempts
	CELL_SANDBOX=$3 LANDLOCK_ABI=$2 story "$1" >&2 <<-'SH' || return
		LD_PRELOAD=$PWD/old.so cell -q up
		cell greeter Ada
		other=$(cell ps --json greeter | jq '.instances[0].pid')
		echo secret >state/greeter/secret
		chown --reference=state/greeter state/greeter/secret
		mkfifo listening
		/usr/bin/python3 -c 'import signal, socket
			stream, datagrams = socket.socket(socket.AF_UNIX), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
			stream.bind("\0outside"), stream.listen(), datagrams.bind("run/datagrams")
			print(flush=True), signal.pause()' >listening &
		read -r _ <listening
		rm listening
		cat >attempts/attempts.cell <<-CELL
			[cell]
			exec = /usr/bin/python3 attempts.py $CELL_RUNDIR $CELL_STATEDIR $other
			restart = never
			[sandbox]
			network = host
			report-denied = no
			files = attempts.py
		CELL
		cell run ./attempts || true
		timeout 20 sh -c "until cell logs attempts | grep -o 'own-state.*end$' >succeeded; do sleep 0.1; done"
	SH
	cat succeeded
}

@test "a cell with the owner's uid reaches no key, state, process or socket of its node" {
	local all='own-state own-tmp key list-state read-state write-state link-state truncate truncate-by-open'
	all+=' memory environment folder-by-proc descriptor limits signal ipc'
	all+=' core.sock connect.sock greeter.sock abstract datagram end'
	[ "$(attempts 4711 99 none)" = "$all" ]
	[[ $(attempts 4711 99 landlock) =~ ^'own-state own-tmp '(signal )?end$ ]]
	cell-sandbox --check --landlock | grep -q 'before Linux 6.12' || [ "$(<succeeded)" = 'own-state own-tmp end' ]
}

@test "with the Landlock of Linux 6.1, seccomp closes the gaps, and doctor names the rest" {
	[ "$(attempts 4711 2 landlock)" = 'own-state own-tmp signal end' ]
	[ "$(attempts 0 2 landlock)" = 'own-state own-tmp signal abstract end' ]
	CELL_SANDBOX=landlock LANDLOCK_ABI=2 story 4711 <<-'SH'
		export LD_PRELOAD=$PWD/old.so
		cell up 2>said
		grep 'before Linux 6.12, cells can signal' said
		cell doctor | grep 'warn  sandbox .*get no Unix sockets'
		printf '[cell]\nlanguage = python\nexec = python3 main.py\n' >snake.cell
		fails 5 'needs Unix sockets.*start the node as root' cell-sandbox --landlock snake.cell
		cell -q down
		LANDLOCK_ABI=1 fails 1 'too old.*CELL_SANDBOX=none' cell up
		LANDLOCK_ABI=0 CELL_SANDBOX= fails 1 'user namespaces.*CELL_SANDBOX=none' cell up
	SH
}

@test "a cell calls only what it lists, and its manifest cannot show another's state" {
	CELL_SANDBOX=landlock story 4711 <<-'SH'
		cell -q up
		cell pinger --rate 10 --duration 100ms greeter
		fails 1 'PERMISSION_DENIED.*has no .uses. log' cell pinger --rate 10 --duration 100ms log
		printf '[cell]\nexec = /bin/true\n[sandbox]\nread-only = /usr/share\n' >peek.cell
		CELL_STATEDIR=/usr/share fails 5 "overlaps the node's state" cell-sandbox --landlock peek.cell
		cell -q down
	SH
}

# Another user is refused earlier, since it may not write there.
@test "root's node keeps no state below /usr" {
	CELL_SANDBOX=landlock story 0 <<-'SH'
		fails 1 'every cell may read /usr' cell up --statedir /usr/src/state
	SH
}

@test "no mode is chosen in silence, and the variable never weakens node.conf" {
	story 4711 <<-'SH'
		fails 1 'user namespaces.*set CELL_SANDBOX=landlock, which protects less' cell -q up
		fails 1 'no cell can start here' cell up --foreground
		[ ! -e run/core.sock ]
		fails 1 'mend: .*CELL_SANDBOX=landlock' cell doctor
		CELL_SANDBOX=landlok fails 2 "'landlok', but must be bwrap, landlock or none" cell up
		CELL_SANDBOX=landlok fails 2 "'landlok', but must be" cellcore
		cell -q init
		echo 'sandbox = bwrap' >>run/node.conf
		CELL_SANDBOX=none fails 1 'cannot weaken .sandbox = bwrap' cell up
		sed -i 's/^sandbox = .*/sandbox = landlock/' run/node.conf
		CELL_SANDBOX=none cell up 2>said
		grep 'CELL_SANDBOX=none is not used: this node has landlock' said
		grep 'with landlock, cells see other processes' said
		cell ps 2>said | grep ' log .* landlock'
		grep 'with landlock, cells see other processes' said
		cell doctor | grep 'warn  sandbox .*cells see other processes'
		# The cells that run keep their mode, so the node must not claim another.
		sed -i 's/^sandbox = .*/sandbox = bwrap/' run/node.conf
		kill -HUP "$(cell up --json | jq .pid)"
		cell upgrade
		[ "$(mode)" = landlock ]
		cell doctor | grep 'sandbox. needs a restart'
		cell -q down
		sed -i 's/^sandbox = .*/sandbox = none/' run/node.conf
		[ "$(CELL_SANDBOX=landlock mode)" = landlock ]
	SH
}

@test "cell build and cell test take the mode from the variable, node.conf or the running node" {
	story 4711 <<-'SH'
		cell -q new --app bank
		cd bank
		fails 1 'set CELL_SANDBOX=landlock' cell test
		fails 1 'set CELL_SANDBOX=landlock' cell build
		CELL_SANDBOX=landlock cell build
		cell test 2>said
		grep 'the tests run with sandbox = landlock' said
		cell -q down
		echo 'sandbox = landlock' >>../run/node.conf
		printf 'mode:\n\tcell -q up --json >mode.json\n' >>Makefile
		CELL_SANDBOX=none cell test mode
		[ "$(jq -r .sandbox mode.json)" = landlock ]
	SH
}

@test "as root, the web template deploys and search opens its index, below a closed folder" {
	mkdir -m 700 closed
	export CELL_RUNDIR=$dir/closed/run CELL_STATEDIR=$dir/closed/state
	cell -q new --web notes
	cat >notes/words.c <<-'C'
		#include <cell/cell.h>

		struct [[db::table, search::index]] word {
			[[db::key]] int64_t id;
			[[search::text]] const char *text;
		};
	C
	sed -i 's/^celldb = .*/&\nsearch = app macro/' notes/notes.cell
	story 0 <<-'SH'
		cd notes
		for CELL_SANDBOX in none landlock; do
			export CELL_SANDBOX
			LANDLOCK_ABI=2 LD_PRELOAD=$HOME/old.so cell -q up
			cell -q build
			cell deploy .
			curl -fsS "$(cell http address)/" | grep -i '<title>'
			cell db put word id=$RANDOM text=$CELL_SANDBOX
			cell search --wait word "$CELL_SANDBOX" | grep "$CELL_SANDBOX"
			cell -q down
		done
	SH
}

@test "a cell in Python deploys, and its temporary folder is emptied for the next start" {
	/usr/bin/python3 -c 'import google.protobuf' 2>/dev/null || skip "python3-protobuf is not installed"
	cat >deploy <<-'SH'
		LD_PRELOAD=$HOME/old.so cell -q up
		mkdir snake
		cd snake
		cp -r "$CELL_TOP"/tests/integration/jobs/snake.* "$CELL_TOP/clients/python/src/cell" .
		cell generate snake.proto --language python --output snake_cell.py
		mkdir -p ../run/tmp/snake/left
		cell deploy snake.cell
		[ "$(cell jobs run --json --wait snake/Double '{"n": 21}' | jq .output.n)" = 42 ]
		[ ! -e ../run/tmp/snake/left ]
	SH
	export CELL_SANDBOX=landlock
	LANDLOCK_ABI=2 story 0 <deploy
	! cell-sandbox --check --landlock | grep -q 'before Linux 7.1' || return 0
	rm -r run state snake
	story 4711 <deploy
}
