#!/usr/bin/env bats
# Users had cells named jobs or search before Cell did.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() { node_start; }
teardown() { if [ -n "${cores[1]:-}" ]; then mesh_stop; else node_stop; fi; }

# own_cell NAME: the greeter under another name
own_cell() {
	mkdir "$dir/$1"
	cp "$CELL_BUILD/cells/greeter/greeter" "$dir/$1/"
	sed "s/^name = .*/name = $1/" "$CELL_BUILD/cells/greeter/greeter.cell" >"$dir/$1/$1.cell"
}

@test "a user's cell takes the place of a later one of Cell, until it is forgotten" {
	own_cell search
	cell -q run "$dir/search/search.cell"
	run -0 cell call search greet '{"name": "Ada"}'
	[[ $output == *"Hello, Ada!"* ]]

	mkdir -p "$CELL_STATEDIR/search/index"
	echo mine >"$CELL_STATEDIR/search/index/words"
	cell -q backup "$dir/node.tar"
	[ "$(tar -xOf "$dir/node.tar" --wildcards '*search/index/words')" = mine ]
	run -0 cell -q backup --verify --json "$dir/node.tar"
	[ "$(jq -r '.cells[] | select(.cell == "search").how' <<<"$output")" = drained ]

	cell -q retire search
	cell -q forget search
	cell -q run search
	run ! cell call search greet '{"name": "Ada"}'
}

@test "a user's cell keeps the namespace of a later cell of Cell, but not of an older one" {
	own_cell memo
	printf '[macros]\nnamespace = cache codegen coord\n' >>"$dir/memo/memo.cell"
	cell -q run "$dir/memo/memo.cell"
	cell -q retire memo
	cell -q run macro
	run -0 cell macro list --json
	providers_of() { jq -r --arg ns "$1" '.. | objects | select(.namespaces | arrays | index($ns)) | .cell' <<<"$output" | xargs; }
	[ "$(providers_of cache)" = memo ]
	[ "$(providers_of codegen)" = memo ]
	[ "$(providers_of coord)" = 'coord memo' ]
}

@test "the older cells of Cell keep their names" {
	own_cell coord
	run -7 cell run "$dir/coord/coord.cell"
	[[ $output == *"coord is already known"* ]]
}

greets() { cell call "$1" greet '{"name": "Ada"}' | grep -q 'Hello, Ada!'; }
state_of() { tr '\0' '\n' <"/proc/$(node_pids "$1")/environ" | sed -n 's,^CELL_STATE_PATH=.*/,,p'; }
is_refused() {
	run ! "${@:2}"
	[[ $output == *"needs Cell's own $1, but a user's cell has that name"* ]]
}

# A later release in $dir/later. It ships mail, which is the cache under another name.
release_with_mail() {
	local cells=$dir/later/cells
	mkdir -p "$dir/later/bin" "$cells/mail"
	cp "$CELL_BUILD"/bin/{cellcore,cell-sandbox} "$dir/later/bin"
	ln -s "$CELL_BUILD/lib" "$dir/later/lib"
	cp "$CELL_BUILD/cells/cache/cache" "$cells/mail/mail"
	printf '[cell]\nexec = mail\n' >"$cells/mail/mail.cell"
	printf '[cell]\nroles = deliverer postman\nstamps = 2\n' >"$cells/mail/mail.facts"
}

@test "a user's cell with the name of a newly shipped one works as before, with its own state" {
	own_cell mail
	cell -q run "$dir/mail/mail.cell"
	release_with_mail
	cell -q upgrade "$dir/later/bin/cellcore"
	greets mail
	cell -q retire mail
	greets mail
	[ "$(state_of mail)" = mail ]

	cell -q retire mail
	cell -q forget mail
	cell -q run mail
	run ! greets mail
	[ "$(state_of mail)" = mail.shipped ]
	run -7 cell run "$dir/mail/mail.cell"
	[[ $output == *"\`cell retire mail\` frees the name"* ]]
	cell -q retire mail
	cell -q run "$dir/mail/mail.cell"
	greets mail
}

# mesh_gets_mail I: node I is upgraded to that release
mesh_gets_mail() {
	local dir=${home[$1]}
	release_with_mail
	cp -r "$CELL_BUILD"/cells/{nucleus,gateway,log} "$dir/later/cells"
	mesh_on "$1" cell -q upgrade "$dir/later/bin/cellcore"
}
is_shipped_mail() { cell describe mail | grep -q 'cell\.cache'; }
runs_on_all() { [ "$(cell discover mail --json | jq '.instances | length')" -eq 3 ]; }

@test "calls from other nodes reach a user's cell with the name of a newly shipped one" {
	node_stop
	mesh_start 3
	own_cell mail
	mesh_on 2 cell -q run "$dir/mail/mail.cell"
	# An earlier call would start the mail of this release, and that would stay.
	for i in 1 3; do until_so 10 mesh_finds $i mail 2; done
	mesh_on 1 greets mail
	for i in 1 3; do
		mesh_gets_mail "$i"
		mesh_on "$i" greets mail
		mesh_on "$i" cell -q run mail
	done
	mesh_gets_mail 2
	until_so 10 mesh_on 1 runs_on_all
	mesh_on 1 greets mail
	run ! mesh_on 1 greets "mail@${name[1]}"
	run -0 mesh_on 1 pool_greets mail < <(echo)
	[ "$output" = "Hello, Ada! ${name[2]}" ]

	# A call starts it again, though the shipped one runs.
	mesh_on 2 cell -q retire mail
	until_so 10 mesh_finds 1 mail 1 3
	mesh_on 1 greets mail

	mesh_on 2 cell -q retire mail
	mesh_on 2 cell -q forget mail
	until_so 10 mesh_on 1 is_shipped_mail
}

@test "a newly shipped cell gets the calls if no user's cell is found" {
	release_with_mail
	cell -q upgrade "$dir/later/bin/cellcore"
	is_shipped_mail

	node_stop
	mesh_start 2
	mesh_gets_mail 1
	mesh_gets_mail 2
	mesh_on 2 cell -q run mail
	until_so 10 mesh_finds 1 mail 2
	mesh_on 1 is_shipped_mail
	until_so 10 mesh_finds 1 mail 1 2

	mesh_on 1 cell -q retire nucleus
	mesh_on 1 is_shipped_mail
}

@test "a user's cell gets nothing that is meant for the shipped one" {
	for cell in jobs stream; do
		own_cell "$cell"
		cell -q run "$dir/$cell/$cell.cell"
		greets "$cell"
	done
	is_refused jobs cell jobs list
	is_refused stream cell stream topics

	# The run-time library of a program asks for the shipped cell, too.
	run -0 namesake_caller stream
	[[ ${lines[0]} == greeted && ${lines[1]} == *"needs Cell's own stream"* ]]

	cell -q retire stream
	cell -q forget stream
	cell stream topics
	[ -d "$CELL_STATEDIR/stream.shipped/local" ]
	[ ! -e "$CELL_STATEDIR/stream/local" ]
}

@test "a shipped cell keeps the state that it has under its plain name" {
	cell -q run stream
	cell -q retire stream
	own_cell stream
	cell -q run "$dir/stream/stream.cell"
	grep -q event=state_shared "$dir/log"
	cell -q retire stream
	cell -q forget stream
	cell -q run stream
	[ "$(state_of stream)" = stream ]
}

@test "a user's cell cannot give itself a role, and is told so" {
	own_cell jobs
	printf '[cell]\nroles = deliverer\ncopy = yes\n' >"$dir/jobs/jobs.facts"
	run -0 cell run "$dir/jobs/jobs.cell"
	[[ $output == *'only shipped or trusted cells get roles'*'"trusted = jobs"'* ]]
	is_refused jobs cell jobs list

	echo 'trusted = jobs' >>"$CELL_RUNDIR/node.conf"
	kill -HUP "$core"
	until_so 10 grep -q event=reloaded "$dir/log"
	run -0 cell run jobs
	[[ $output != *roles* ]]
	is_refused jobs cell jobs list
}

@test "the owner's copy of a shipped cell counts as shipped if it says so" {
	mkdir "$dir/cells"
	cp "$CELL_BUILD"/cells/stream/stream{,.cell} "$dir/cells"
	printf '[cell]\ncopy = yes\n' >"$dir/cells/stream.facts"
	echo "cells = $dir/cells" >>"$CELL_RUNDIR/node.conf"
	kill -HUP "$core"
	until_so 10 grep -q event=reloaded "$dir/log"
	cell stream topics
}

@test "a user's cell on another node gets nothing that is meant for the shipped one" {
	node_stop
	mesh_start 2
	own_cell stream
	cell -q run "$dir/stream/stream.cell"
	run -0 mesh_on 1 namesake_caller "stream@${name[2]}"
	[[ ${lines[0]} == greeted && ${lines[1]} == *"has that name on ${name[2]}"* ]]

	# Released programs do not say that they mean the shipped one.
	until_so 10 mesh_finds 1 stream 2
	mesh_on 1 cell describe stream | grep -q 'cell\.stream'
}

@test "a deployed cell takes a shipped name, but no role, also after a restart" {
	node_stop
	mesh_start 1
	cell -q run cache
	own_cell cache
	printf '[cell]\nroles = collector\n' >"$dir/cache/cache.facts"
	run -0 cell deploy "$dir/cache"
	[[ $output == *"a deployed cell gets no roles"* ]]
	[[ $output == *"warning: your cache takes the place of Cell's own; rename"* ]]
	cell health
	greets cache
	is_refused cache cell cache status
	is_refused cache cell cache limit 10M
	mesh_down 1
	mesh_again 1
	until_so 30 greets cache
}

# Run the cell till, which needs the shipped jobs and cache.
client_run() {
	local flags main libs
	compile_setup
	project_enter "$dir/till" till
	cat >"$dir/till/till.c" <<-END
		#include <cell/cell.h>
		#include <cell/jobs.h>
		struct [[cell::message]] number { int64_t n; };
		struct [[cell::service("till")]] till { int unused; };
		[[jobs::task]]
		static int mail(struct cell_call *, const struct number *) { return 0; }
		[[cell::handler, cache::memoize(ttl = "1h", until = "sale")]]
		static int get(struct cell_call *, const struct number *in, struct number *out)
		{ *out = *in; return 0; }
	END
	# shellcheck disable=SC2086 # lists of words
	cellc --start $flags -L"$CELL_BUILD/lib" -o till till.c $main $libs
	printf '[cell]\nexec = till\n[uses]\ncelldb = app macro\njobs = app\ncache = app\n' >till.cell
	cell -q run "$dir/till"
}
is_ready() { cell health "$1" >/dev/null; }

@test "health fails while a program needs a displaced cell, which returns by itself" {
	skip_if_sanitized
	node_stop
	mesh_start 1
	client_run
	until_so 30 test -e "$CELL_STATEDIR/jobs/till.jobs"
	own_cell jobs
	for verb in run deploy; do
		cell -q retire jobs
		run -0 cell "$verb" "$dir/jobs"
		[[ $output == *"warning: till needs Cell's own jobs"*"shares its state folder"* ]]
		run -8 cell health
		[[ $output == *"run \`cell forget jobs\`"* ]]
		cell -q forget jobs
		until_so 10 is_ready jobs
		run ! greets jobs
	done

	cell call till get '{"n": 1}'
	own_cell cache
	run -0 cell deploy "$dir/cache"
	[[ $output == *"warning: till needs Cell's own cache, but yours takes its place; run"* ]]
	run -8 cell health
	cell -q forget till
	until_so 10 is_ready cache
}

@test "a connect that waits during an upgrade still means the shipped cell" {
	node_stop
	mesh_start 1
	own_cell cache
	cell -q run cache
	shipped=$(node_pids cache)
	kill -STOP "$shipped"
	cell -q retire cache 3>&- &
	retire=$!
	is_draining() { cell ps | grep -q 'cache.*draining'; }
	until_so 10 is_draining
	is_refused cache cell cache status 3>&- &
	caller=$!
	sleep 0.5 # Nothing shows a connect that waits.
	cell -q upgrade
	cell -q deploy --detach "$dir/cache"
	wait "$caller"
	kill -CONT "$shipped"
	wait "$retire"
}

@test "forgetting a deployed cell does not wait for the shipped one of its name" {
	node_stop
	mesh_start 2
	own_cell cache
	mesh_on 1 cell -q deploy consensus --instances 1
	mesh_on 2 cell -q run cache
	mesh_on 1 cell -q deploy --node "${name[1]}" "$dir/cache"
	mesh_on 1 timeout 30 cell -q forget cache
}
