#!/usr/bin/env bats
# --env: commands from a machine that runs no node, through a real sshd.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/sshd"
load app/app

setup_file() { app_build; }
teardown_file() { node_stop; }
setup() { app_enter; }
teardown() {
	sshd_stop
	mesh_stop
}

# laptop [LINE...]: an sshd for each node; from now on, commands here find no node
laptop() {
	local i
	for i in "${!home[@]}"; do
		sshd_start "$i"
	done
	production "$@"
	node_leave
}
node_leave() { export CELL_RUNDIR=$BATS_TEST_TMPDIR/none CELL_STATEDIR=$BATS_TEST_TMPDIR/none; }
node_again() { mesh_again "$1" && node_leave; }
production() { app_write '[env production]' "servers = ${sshd_url[*]}" "$@"; }
there() { cell --env production "$@"; }
# A command of the server's, under a lock.
on_server() { there consensus lock story -- "$@"; }
is_gone() { ! kill -0 "$1" 2>/dev/null; }

@test "a deploy ships the built files, and the cells call each other across nodes" {
	servers_start 3
	laptop 'host = Shop.example.org' 'acme = off' 'instances = 3' 'config.page-size = 50' 'instances.billing = 1'
	touch -d '1 minute' front/Makefile front/front.c
	run -0 cell deploy --env production --plan
	[[ $output == *'warning: front.c has changed'*'config.page-size'*50* ]]
	rm front/Makefile
	cell deploy --env production
	[ "$(app_page --env production)" = '50 EUR' ]
	for i in 1 2 3; do
		mesh_on "$i" cell call front show '{}'
	done >pages
	[ "$(jq -sc '[length, (map(.billedOn) | unique | length), .[0].host]' pages)" = '[3,1,"shop.example.org"]' ]
	[ ! -e "$CELL_RUNDIR" ]
	[ -z "$(find "$BATS_TEST_TMPDIR/ssh" -name 'cell-files-*')" ]

	run ! mesh_on 1 cell deploy
	[[ $output == *'this mesh is the environment production of shop'* ]]

	sed -i '$a config.broken = yes' shop.app
	run -8 cell deploy --env production
	[[ $output == *'to run another command there, add --env production' ]]
	advice=${output##*  \`}
	[[ $advice == 'cell logs front --mesh --env production`'* ]]
	[[ $(sh -c "${advice%%\`*}") == *broken* ]]
	sed -i '$d' shop.app

	sshd_stop 1
	sed -i 's/= 50/= 60/' shop.app
	run -0 there deploy "$PWD/shop.app"
	[[ $output == *"${sshd_url[1]} does not answer"*"the command runs on ${sshd_url[2]}"* ]]
	[ "$(mesh_on 1 app_page)" = '60 EUR' ]
	# The undo runs on the second server, and keeps the third from a change.
	cell rollout undo shop --env production --wait 2s 3>&- &
	is_locked() { mesh_on 3 cell coord --json | grep -q app/shop; }
	until_so 60 is_locked
	undoing=$(mesh_on 3 cell coord --json | jq -r '.. | objects | select(.name? == "app/shop").pid')
	kill -STOP "$undoing"
	run mesh_on 3 cell app remove shop
	kill -CONT "$undoing"
	wait $!
	[[ $output == *'another command is changing shop'*"${name[2]}"* ]]
	[ "$(mesh_on 1 app_page)" = '50 EUR' ]
	cell app remove shop --data --env production
	[ "$(mesh_on 3 cell autoscaler --json | jq '.deployments | length')" = 0 ]
}

@test "arguments stay text; input, exit codes and Ctrl-C pass; nothing is repeated" {
	mesh_start 2
	consensus_start 1
	laptop
	mesh_on 1 cell gateway --json | jq -r .key >shop.production.known
	words=('' 'a b' "it's" '$(touch made) `id`; *' $'two\nlines' '\' '%41' '!x' 'é' --env)
	[ "$(on_server printf '<%s>' "${words[@]}")" = "$(printf '<%s>' "${words[@]}")" ]
	head -c 300000 /dev/urandom >data
	on_server cat <data | cmp - data
	run -42 on_server sh -c 'exit 42'
	run -3 cell call nobody greet --env production
	run -3 cell ps --env prodution
	[[ $output == *"shop.app has no [env prodution]; did you mean 'production'?" ]]

	env --default-signal=INT cell --env production consensus lock story -- \
		sh -c "echo \$\$ >$PWD/pid; exec sleep 100" 3>&- &
	until_so 30 test -s pid
	kill -INT $!
	wait $! || [ $? -eq 130 ]
	until_so 30 is_gone "$(<pid)"

	# A terminal passes Ctrl-C as a byte.
	rm pid
	{ until_so 30 test -s pid && printf '\003' && until_so 30 is_gone "$(<pid)"; } |
		env --default-signal=INT script -qec "cell --env production consensus lock story -- sh -c 'tty >$PWD/tty; echo \$\$ >$PWD/pid; exec sleep 100'" /dev/null || [ $? -eq 130 ]
	is_gone "$(<pid)"
	grep -q /dev/pts tty

	# The connection breaks while the command runs.
	rm pid
	cell --env production consensus lock story -- sh -c "echo \$\$ >>$PWD/pid; exec sleep 100" 2>said 3>&- &
	until_so 30 test -s pid
	kill "$(pgrep -P $! -x ssh)"
	wait $! || [ $? -eq 255 ]
	grep -q 'the command may have run, so it was not repeated' said
	[ "$(grep -c Accepted "$BATS_TEST_TMPDIR/ssh/sshd2.log")" = 0 ]

	mesh_down 1
	run -0 cell ps --env production
	[[ $output == *"${sshd_url[1]} has no node that answers"* ]]
	sshd_stop
	run -4 cell ps --env production
	[[ $output == *'no server of production answers, so nothing was done' ]]
}

@test "a machine that is in no mesh is passed over, unless all are" {
	ran_on() { there gateway --json | jq -r .node; }
	mesh_up 1
	mesh_up 2
	laptop
	[ "$(ran_on)" = "${name[1]}" ]
	mesh_on 2 cell -q init --server "${ip[2]}"
	[ "$(ran_on)" = "${name[2]}" ]
	run -0 there ps
	[[ $output == *"${sshd_url[1]} is in no mesh"*"the command runs on ${sshd_url[2]}"* ]]
	servers_join 1 2
	[ "$(ran_on)" = "${name[1]}" ]
}

@test "a node that has lost its state is not taken for the environment in silence" {
	servers_start 3
	laptop
	run -0 there deploy
	[[ $output == *'this is the first deploy of shop to production'* ]]
	mesh_down 1
	rm -r "${home[1]}/state"
	mesh_again 1
	run -0 there deploy
	[[ $output == *"${sshd_url[1]} is in no mesh"*'cell-servers(7)'*"runs on ${sshd_url[2]}"* ]]
	[[ $output != *'first deploy'* ]]

	# Its owner founds a second mesh there.
	mesh_on 1 cell -q init --server "${ip[1]}"
	run -1 there deploy
	[[ $output == *"${sshd_url[1]} is alone in its mesh, and ${sshd_url[2]} is in another"* ]]
	[ "$(mesh_on 1 cell app list --json | jq '.apps | length')" = 0 ]

	sshd_stop 2 3
	run -1 there -q ps
	[[ $output == *"${sshd_url[1]} is not in the mesh that ran production"* ]]
	# Without the others and that file, this looks like a new environment.
	rm shop.production.known
	run -0 there -q ps
	[[ $output == *"warning: ${sshd_url[1]} knows no other node"*'cell-servers(7)'* ]]
}

@test "a new checkout refuses servers of two meshes" {
	servers_start 2
	mesh_up 3
	mesh_up 4
	mesh_on 3 cell -q init --server "${ip[3]}"
	servers_join 4 3
	laptop
	run -1 there deploy
	[[ $output == *"${sshd_url[1]} and ${sshd_url[3]} are not in one mesh"* ]]
	[ "$(mesh_on 1 cell app list --json | jq '.apps | length')" = 0 ]
}

@test "a new checkout deploys to no empty node while another may have the application" {
	mesh_up 1
	mesh_up 2
	laptop
	app_write '[env production]' "servers = ${sshd_url[2]}"
	run -0 there deploy --plan
	[[ $output == *'this mesh has no application shop'*'starts empty'* ]]
	there deploy
	rm shop.production.known
	production
	run -1 there deploy
	[[ $output == *"${sshd_url[1]} and ${sshd_url[2]} are not in one mesh"* ]]
	sshd_stop 2
	run -1 there deploy
	[[ $output == *'a server that does not answer may run production'* ]]
	[ "$(mesh_on 1 cell app list --json | jq '.apps | length')" = 0 ]
}

expects_other_key() { [[ $(mesh_on 1 cell health) == *'callers expect another key'* ]]; }

@test "a deploy refuses a node whose callers expect another key" {
	servers_start 2
	mesh_down 1
	rm -r "${home[1]}"/state/*
	mesh_on 1 cell -q init --server "${ip[1]}"
	mesh_again 1
	until_so 60 expects_other_key
	laptop
	app_write '[env production]' "servers = ${sshd_url[1]}"
	run -1 there deploy
	[[ $output == *'callers expect another key'*'cell gateway dismiss other-key'* ]]
	[ "$(mesh_on 1 cell app list --json | jq '.apps | length')" = 0 ]
	mesh_on 1 cell gateway dismiss other-key
	there deploy
}

@test "health fails on a lone node without an application, also in a new checkout" {
	mesh_up 1
	laptop
	run -8 there -q health --mesh
	[[ $output == *"${sshd_url[1]} knows no other node, and runs no application"*'cell-restore(1)'* ]]
	mesh_on 1 cell -q init --server "${ip[1]}"
	until_so 30 mesh_on 1 cell app list
	run -8 cell health --env production
	[ ! -e shop.production.known ]
	sh -c "${output##*run: }"
	run -0 there health --mesh
	[[ $output != *'no application'* ]]
}

# only_server_empty: it keeps its address, and a script makes it a server again
only_server_empty() {
	mesh_down 1
	rm -r "${home[1]}/state"
	mesh_on 1 cell -q init --server "${ip[1]}"
	node_again 1
	until_so 30 servers_vote 1 1
}

@test "the only server is refused once it was emptied, until the owner accepts it" {
	servers_start 1
	laptop
	there deploy
	there backup --mesh "$PWD/mesh.tar"
	only_server_empty
	run -8 there health
	run -1 there secret set motto <<<tea
	run -1 there backup --mesh "$PWD/empty.tar"
	run -1 there deploy
	[[ $output == *"${sshd_url[1]} is not in the mesh that ran production"*'cell-restore(1)'* ]]
	[ "$(mesh_on 1 cell app list --json | jq '.apps | length')" = 0 ]
	[[ ! -e empty.tar && $(mesh_on 1 cell secret list) != *motto* ]]

	sh -c "${output##*run: }"
	run -8 there health
	there restore "$PWD/mesh.tar"
	[ "$(app_page --env production)" = '20 EUR' ]
	until_so 30 there health

	# The restored node is now the known one.
	only_server_empty
	run -1 there deploy
	sh -c "${output##*run: }"
	there deploy
}

@test "a mesh stays known after the server that the project has met is replaced" {
	servers_start 3
	laptop
	there deploy
	cp shop.production.known before
	mesh_down 1
	rm -r "${home[1]}/state"
	servers_remove 1 2 3
	node_again 1
	servers_join 1 2
	mesh_wait 3
	until_so 30 eval 'mesh_on 1 cell gateway trust --all | grep -q removed'
	[ "$(there gateway --json | jq -r .node)" = "${name[1]}" ]
	cmp shop.production.known before
}

@test "the stored key of an environment is read, and a damaged file is refused" {
	mesh_up 1
	laptop
	cp "$CELL_TOP/tests/formats/env-known-1" shop.production.known
	run -1 there ps
	[[ $output == *'is not in the mesh that ran production'* ]]
	sed -i "\$s/.*/$(mesh_on 1 cell gateway --json | jq -r .key)\r/" shop.production.known
	there ps
	: >shop.production.known
	run -1 there ps
	[[ $output == *'shop.production.known'*'has no key'* ]]
}

@test "machines that have not joined yet, and two names of one machine, take a deploy" {
	mesh_up 1
	mesh_up 2
	mesh_on 1 cell -q init --server "${ip[1]}"
	laptop
	app_write '[env production]' "servers = ${sshd_url[1]} ssh://$(id -un)@${sshd_url[1]#ssh://} ${sshd_url[2]}"
	run -0 there deploy
	[[ $output != *warning* ]]
	[ "$(mesh_on 1 app_page)" = '20 EUR' ]
}

@test "the search for a server prints no note of another command" {
	CELL_SANDBOX=landlock mesh_up 1 'sandbox = landlock'
	laptop
	[[ $(there ps 2>&1) == *'with landlock'* ]]
	[[ $(there greeter Ada 2>&1) != *landlock* ]]
}

@test "a check fails for a program that the server cannot load; a bundled library loads" {
	mesh_up 1
	CELLS=rare laptop
	mkdir rare
	echo 'int f(void) { return 42; }' >f.c
	cc -shared -fPIC -Wl,-soname,librare.so -o rare/librare.so f.c
	# shellcheck disable=SC2016 # for the loader
	cc -xc - -xnone -o rare/rare -Wl,-rpath,'/app:$ORIGIN' rare/librare.so <<-C
		#include <stdio.h>
		int f(void);
		int main(void) { return printf("f gives %d\n", f()) < 0; }
	C
	printf '[cell]\nname = rare\nexec = rare\n' >rare/rare.cell
	for option in --check --plan; do
		run -1 there deploy $option
		[[ $output == *'rare needs the library librare.so'*STATIC_LINK*bundle* ]]
		[[ $output != *'tells no schema'* ]]
	done
	run -8 there deploy
	[[ $output == *STATIC_LINK*'cell-deployment(7)'* && $output != *'tells no schema'* ]]

	# Other nodes are to run it.
	printf '[deploy]\nrequires = libraries=rare\n' >>rare/rare.cell
	run -0 there deploy --check
	[[ $output == *'warning: '*'rare needs the library librare.so'* ]]

	printf '[cell]\nname = rare\nexec = rare\n[sandbox]\nfiles = librare.so\n' >rare/rare.cell
	run -0 there deploy --check
	[[ $output == *'f gives 42'* ]]
	CELL_SANDBOX=landlock mesh_up 2 'sandbox = landlock'
	run -0 mesh_on 2 cell deploy --check
	[[ $output == *'f gives 42'* ]]
}

@test "a root certificate travels along; Ctrl-C takes a deploy back on the server" {
	mesh_up 1
	laptop 'host = shop.example.org' 'acme = https://ca.invalid/directory' 'acme-root = ../root.pem'
	printf '%s\r\n' '-----BEGIN CERTIFICATE-----' AAAA '-----END CERTIFICATE-----' >../root.pem
	[[ $(cell deploy --env production --plan) == *'host shop.example.org'*'with its own root'* ]]
	production
	cell deploy --env production
	production 'config.currency = NOK' 'config.page-size = 50'
	sed -i 's/10ms/10m/' front/front.cell
	env --default-signal=INT cell deploy --env production 2>said 3>&- &
	until_so 60 grep -q 'front: revision 2' said
	kill -INT $!
	wait $! || [ $? -eq 130 ]
	grep -q 'the server takes back what it has begun' said
	state() { mesh_on 1 cell app list --json | jq -c '.apps[] | [.release, .state]'; }
	until_so 60 prints '[1,"as wanted"]' state
	[ "$(mesh_on 1 app_page)" = '20 EUR' ]
}
