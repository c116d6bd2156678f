#!/usr/bin/env bats
# A sandbox with `files` and `language`.

load "$CELL_TOP/tests/lib/story"

setup() {
	# Mode 0700: a cell that root starts cannot walk this path.
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-language.XXXXXX")
	node=language$$-$BATS_TEST_NUMBER
	mkdir -p "$dir/app/lib/deep" "$dir/app/two words"
	cd "$dir/app"
	echo shown | tee lib/deep/a "two words/b" >c
	echo hidden >secret
}

teardown() {
	[ ! -d run ] || cell -q down
	cell-sandbox --node "$node" --cleanup
	rm -rf "$dir"
}

manifest() { printf '%s\n' "$@" >x.cell; }

# inside SCRIPT [OPTION...]: run it with sh in place of the cell's program
inside() {
	CELL_LOG=err cell-sandbox --node "$node" --keep-fd 1 --program /bin/sh "${@:2}" \
		"$dir/app/x.cell" -- -c "$1"
}

# refused STATUS TEXT: the manifest does not start
refused() {
	run cell-sandbox --print x.cell
	echo "$output"
	[[ "$status" -eq "$1" && $output == *"$2"* ]]
}

@test "files are shown below /app, read-only, and no others" {
	manifest '[cell]' 'init = yes' '[sandbox]' 'files = lib/deep ./lib/ "two words"' 'files = c c'
	[ "$(inside 'pwd; cat lib/deep/a two*/b c' | xargs)" = "/app shown shown shown" ]
	[ "$(inside 'ls -m')" = "c, lib, two words" ]
	chmod 777 lib
	[ "$(inside 'touch new || touch lib/new || echo no')" = no ]
	manifest '[sandbox]' 'files = . lib'
	[ "$(inside 'cat secret')" = hidden ]
}

@test "without a sandbox the program starts in the manifest's folder" {
	manifest '[sandbox]' 'files = c'
	cd /
	[ "$(inside 'cat c' --no-sandbox)" = shown ]
}

@test "files that are missing, elsewhere or secret are refused by name" {
	files() { manifest '[cell]' 'exec = /bin/true' '[sandbox]' "files = $1"; }
	files 'c typo' && refused 3 "app/typo'"
	files 'c lib/../..' && refused 2 "x.cell:4:11: files: 'lib/../..' is not below"
	files /etc && refused 2 "'read-only' shows other places"
	mkdir .ssh
	ln -s /etc config
	files config && refused 5 "files 'config': '/etc' is too broad"
	files .ssh && refused 5 "holds secrets"
	manifest '[cell]' 'files = c' && refused 2 "belongs to section [sandbox]"
}

@test "a node shows no cell its run or state directory" {
	export CELL_RUNDIR=$PWD/run CELL_STATEDIR=$PWD/lib/state
	cell -q up
	mkdir lib/state/other
	n=0
	for shown in . run/key lib lib/state/other; do
		n=$((n + 1))
		printf '%s\n' '[cell]' 'exec = /bin/true' 'restart = never' '[sandbox]' 'state = no' \
			"files = $shown" >"x$n.cell"
		run cell run "./x$n.cell"
		[[ $output == *"files '$shown': "*"overlaps the node's"* ]]
	done
}

@test "cell-host starts a file of the cell, or an installed command" {
	manifest '[cell]' 'language = python' 'exec = sh main.sh'
	[[ $(cell-sandbox --print x.cell) == *"/cell-host /cell/x"*"-- /cell/x /"*"bin/sh main.sh" ]]
	cp /bin/true x
	manifest '[cell]' 'language = go'
	[[ $(cell-sandbox --print x.cell) == *"app/x /app/x"*"-- /cell/x ./x" ]]
	manifest '[cell]' 'language = java' 'exec = jaba -jar x.jar'
	refused 3 "program 'jaba' is not an executable file"
	manifest '[cell]' 'language = pyton'
	refused 2 "did you mean 'python'?"
}

@test "an interpreter that the sandbox does not show is named" {
	mkdir -p venv/bin
	cp /bin/true "$dir/python"
	ln -s "$dir/python" venv/bin
	manifest '[cell]' 'language = python' 'exec = venv/bin/python' '[sandbox]' 'files = venv'
	refused 3 "/python, which the sandbox does not show"
}

@test "Python gets Unix sockets, and survives the refusal of others" {
	manifest '[cell]' 'language = python' 'exec = python3' '[sandbox]' 'files = try.py'
	cat >try.py <<-'E'
		import errno, socket
		socket.socket(socket.AF_UNIX)
		for family in socket.AF_INET, socket.AF_INET6, socket.AF_NETLINK:
		    try:
		        socket.socket(family, socket.SOCK_DGRAM)
		    except OSError as error:
		        print(errno.errorcode[error.errno])
	E
	[ "$(inside '/usr/bin/python3 try.py' | xargs)" = "EPERM EPERM EPERM" ]
}

@test "Java's heap fits the memory limit, with a cgroup or without" {
	for count in yes no; do
		manifest '[cell]' 'language = java' 'exec = java' '[limits]' "count-page-cache = $count" \
			'[sandbox]' 'env = JAVA_TOOL_OPTIONS=-XX:+PrintFlagsFinal'
		flags=$(inside 'java -version')
		[ "$(awk '$2 == "MaxHeapSize" { print $4 }' <<<"$flags")" -eq $((256 << 20)) ]
	done
}

@test "Node's heap fits the memory limit, with a cgroup or without" {
	for count in yes no; do
		manifest '[cell]' 'language = typescript' 'exec = node' '[limits]' "count-page-cache = $count"
		[ "$(inside 'node -p "v8.getHeapStatistics().heap_size_limit"')" -lt $((512 << 20)) ]
	done
}

@test "the host does not poll where CPU time is limited, or decides the number of instances" {
	manifest '[cell]' 'language = python' 'exec = true'
	[ "$(inside 'echo ${CELL_BUSY_POLL-unset}')" = unset ]
	[ "$(CELL_BUSY_POLL=0 inside 'echo $CELL_BUSY_POLL')" = 0 ]
	manifest '[cell]' 'language = python' 'exec = true' '[limits]' 'cpu = 150%'
	[ "$(inside 'echo $CELL_BUSY_POLL')" = 0 ]
	manifest '[cell]' 'language = python' 'exec = true' '[deploy]' 'cpu = 60%'
	[ "$(inside 'echo $CELL_BUSY_POLL')" = 0 ]
	manifest '[cell]' 'language = python' 'exec = true' '[deploy]' 'max = 3' '[sandbox]' 'env = CELL_BUSY_POLL=1'
	[ "$(inside 'echo $CELL_BUSY_POLL')" = 1 ]
}

@test "Go is told its limits, unless the manifest sets them" {
	manifest '[cell]' 'language = go' 'exec = true' '[limits]' 'memory = 100M' 'cpu = 50%'
	[ "$(inside 'echo $GOMEMLIMIT $GOMAXPROCS $CELL_TASKS_MAX')" = "75MiB 1 256" ]
	manifest '[cell]' 'language = go' 'exec = true' '[limits]' 'memory = none' '[sandbox]' 'env = GOMAXPROCS=7'
	[ "$(inside 'echo $GOMEMLIMIT $GOMAXPROCS')" = 7 ]
}
