#!/usr/bin/env bats
# Builds of packages: what they see, what they may do, and whether they give the same bytes.

load "$CELL_TOP/tests/lib/registry"

setup() {
	registry_start
	index_new public
	become alice public
}

trust_alice() { cell registry trust add -q alice "$(key_file alice)"; }

# scripted SCRIPT [LINE...]: the package `job`, whose SCRIPT fills the folder `out`
scripted() {
	package_new job 1.0.0 '[provides]' 'headers = out' '[build]' 'command = sh -e build.sh' "${@:2}"
	printf 'mkdir out\n%s\n' "$1" >packages/job/build.sh
}

# refused STATUS PATTERN: `job` cannot be published
refused() {
	run "-$1" package_publish job
	echo "$output"
	# shellcheck disable=SC2053 # a pattern
	[[ ${lines[-1]} == *"job 1.0.0: "$2 ]]
	[ -z "$(git -C packages/job tag)" ]
	[ ! -e "$HOME/.cache/cell/building/job" ]
}

# project LINE...: enter a project with these dependencies
project() {
	mkdir -p "$REGISTRY/project"
	cd "$REGISTRY/project" || return
	printf '%s\n' '[dependencies]' "$@" >cell.package
}

@test "a build sees its inputs, and nothing of its user" {
	scripted "test ! -e undeclared; test ! -e '$HOME'; test -z \"\$SECRET\"; test -e data/a
		test \$(grep -c : /proc/net/dev) = $(unshare -Un grep -c : /proc/net/dev)
		grep -q '^Seccomp:.2' /proc/self/status
		test ! -O /usr
		echo fine >/dev/stderr" 'inputs = build.sh data'
	mkdir packages/job/data
	touch packages/job/{undeclared,data/a}
	package_commit job
	SECRET=x run -0 cell registry publish -v packages/job
	[[ $output == *"| fine"* ]]
}

@test "a build finds the header and the run-time library of a provider" {
	scripted 'echo "int main(void) { cell_telemetry_begin(0, 0); }" |
		cc -I/cell/include -I/cell/include/cell/proto -include cell/telemetry.h -xc -c -o a.o -
		cc -r -o b.o a.o /cell/lib/libcell-telemetry.a
		nm b.o | grep -q "T cell_telemetry_begin"' 'inputs = build.sh'
	package_publish job
}

@test "a build that wants the network is refused, even if it hides the attempt" {
	scripted "/usr/bin/python3 -c 'from socket import *
server = create_server((\"127.0.0.1\", 4242))
socket().connect(server.getsockname())' 2>/dev/null || true"
	refused 5 'the build wants the network: python3 tried to reach port 4242'
}

@test "a build that writes outside is refused, even if it hides the attempt" {
	scripted 'touch ../beside 2>/dev/null || true'
	refused 5 "the build writes outside its folder: touch tried to change '../beside'"
	scripted 'ln -s /cell link; mkdir link/new'
	refused 5 "the build writes outside its folder: mkdir tried to change 'link/new'"
	scripted 'echo >/no-such-folder/file'
	refused 5 "the build writes outside its folder: sh tried to change '/no-such-folder/file'"
}

@test "a failed build shows its last lines, safe for a terminal" {
	scripted 'seq 100000; printf "\033[2JRead-only file system\n"; exit 5'
	refused 1 'the build failed with status 5'
	[ "${#lines[@]}" -eq 41 ]
	[[ $output == *"| 100000"* && $output != *$'\033'* ]]
}

@test "time and memory have limits" {
	scripted 'setsid sleep 1000 & sleep 1000' 'timeout = 100ms'
	refused 6 'the build reached its time limit of 0.1 s'
	# Without a cgroup the allocation fails instead.
	scripted 'dd if=/dev/zero of=/dev/null bs=200M count=1' 'memory = 32M'
	refused 1 'the build @(reached its memory limit of 32 MiB|failed with status 1)'
}

@test "products are checked" {
	touch mine
	scripted "ln -s '$PWD/mine' out/a"
	refused 5 "product 'out/a' is a link that leads outside"
	scripted 'ln -s . out/a; ln -s a/.. out/b'
	refused 5 "product 'out/b' is a link that leads outside"
	scripted "rmdir out; ln -s '$PWD' out"
	refused 5 "product 'out' is a link that leads outside"
	scripted 'touch out/a; chmod u+s out/a'
	refused 5 "product 'out/a' is setuid or setgid"
	scripted 'mkfifo out/a'
	refused 5 "product 'out/a' is not a file, link or folder"
	scripted 'truncate -s 2G out/a'
	refused 5 "product 'out/a' is beyond the limit *"
	scripted 'touch out/a.cell.signer'
	refused 5 "product 'out/a.cell.signer' claims a signer*"
	scripted 'rmdir out'
	refused 3 "product 'out' does not exist"
	scripted 'mkdir out/sub; touch out/a; ln -s ../a out/sub/b'
	package_publish job
}

@test "without user namespaces a build is refused" {
	scripted true
	package_commit job
	# The limit holds in our own namespace only. The inner one uses it up.
	run -5 unshare --map-root-user sh -ec 'echo 1 >/proc/sys/user/max_user_namespaces
		exec unshare --map-user=1000 --map-group=1000 cell registry publish packages/job'
	[[ $output == *"max_user_namespaces is reached"* && $output != *no-sandbox* ]]
}

@test "another folder, user, date, locale, umask and -j give the same bytes" {
	scripted 'make a.o b.o CFLAGS=-g; ar rc out/lib.a a.o b.o
		{ id; hostname; pwd; umask; locale; date +%Z; stat -c "%a %U %Y" a.c; } >out/world'
	echo 'const char *when = __DATE__ __TIME__ __TIMESTAMP__ __FILE__;' | tee packages/job/{a,b}.c
	CELL_BUILD_JOBS=1 package_publish job
	umask 077
	become 'bob b' public
	trust_alice
	project 'job = 1.0.0'
	cell registry prepare
	grep -aq 'Jan  2 198000:00:00Wed Jan  2 00:00:00 1980' .cell/state/packages/include/lib.a
	grep -aq debug_info .cell/state/packages/include/lib.a
	CELL_BUILD_JOBS=7 LC_ALL=POSIX TZ=NZST-12 run -0 \
		unshare --map-user=4321 --map-group=4321 cell registry verify --rebuild
	[[ $output == *"job 1.0.0: equal"* ]]
}

@test "a build that is not reproducible differs" {
	scripted 'head -c 16 /dev/urandom >out/noise'
	package_publish job
	trust_alice
	project 'job = 1.0.0'
	cell registry install
	run -1 cell registry verify --rebuild
	[[ $output == *"job 1.0.0: differs"*"product include"* ]]
}

@test "a build with another dependency is not comparable" {
	trust_alice
	for version in 1.0.0 1.1.0; do
		package_new base $version '[provides]' 'headers = base.h'
		echo "#define BASE $version" >packages/base/base.h
		package_publish base
	done
	scripted 'echo BASE | cc -E -P -include base.h - >out/job.h'
	sed -i '/^\[dependencies/a base = 1.0.0' packages/job/cell.package
	package_publish job
	project 'job = 1.0.0' 'base = 1.1.0'
	cell registry install
	cell registry verify --rebuild --json job | jq -e '.packages[0] | .ok and
		.rebuild == "not comparable" and
		[.differences[].what] == ["package base 1.0.0", "package base 1.1.0"]'
}

@test "two commands at once build a package once" {
	scripted 'head -c 16 /dev/urandom >out/noise'
	package_publish job
	trust_alice
	project 'job = 1.0.0'
	cp -R . ../other
	env -C ../other cell registry prepare 2>>../log 3>&- &
	cell registry prepare 2>>../log
	wait $!
	[ "$(grep -c building ../log)" -eq 1 ]
	cmp {.,../other}/.cell/state/packages/include/noise
}
