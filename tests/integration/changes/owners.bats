#!/usr/bin/env bats
# Two applications on one mesh: who owns a topic, a role and a secret.
# shellcheck disable=SC2154 # variables of the helpers

load site
load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/lib/sshd"

# program CELL TOPIC: it has the role keeper, the secret api-key, and a shared table
program() {
	site_program "$1" <<-C
		[[auth::role("keeper")]];
		[[secret::value(api_key = "api-key")]];
		struct [[db::table(replicate = "raft", shared = "global.config")]] rate { [[db::key]] int64_t id; };
		struct [[cell::message, stream::topic("$2", replicate = "raft")]] order { int64_t id; };
		[[cell::handler]] static int buy(struct cell_call *call, const struct order *in)
		{ return order_publish(call, in); }
		[[cell::handler, auth::require(role = "keeper")]] static int count(struct cell_call *) { return 0; }
	C
}

# plain CELL: it has only a table of its own
plain() {
	site_program "$1" <<-C
		struct [[db::table(replicate = "raft")]] note { [[db::key]] int64_t id; };
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
}

# version FOLDER WRITER CELL [TOPIC]: build it once for all tests
version() {
	mkdir "$BATS_FILE_TMPDIR/$1"
	cd "$BATS_FILE_TMPDIR/$1" || return
	"${@:2}"
	site_builder_start
	echo key | site_builder cell -q secret set api-key --cell "$3"
	site_builder cell -q build -C "$3" --fix -- -s
	site_builder_stop
}

setup_file() {
	skip_if_sanitized
	compile_by_make
	version books program books orders
	version renamed program books purchases
	version bikes program bikes orders
	version plain plain books
}
teardown_file() { site_builder_stop; }

setup() {
	export CELL_TELEMETRY_HTTP=off
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	sshd_stop
	mesh_stop
}

# app NAME VERSION [LINE...]: write the application, and enter its folder
app() {
	rm -rf "${BATS_TEST_TMPDIR:?}/$1"
	cp -a "$BATS_FILE_TMPDIR/$2" "$BATS_TEST_TMPDIR/$1"
	cd "$BATS_TEST_TMPDIR/$1" || return
	printf '%s\n' '[app]' "cells = $(ls)" "${@:3}" >"$BATS_TEST_TMPDIR/lines"
	mv "$BATS_TEST_TMPDIR/lines" "$1.app"
}

# books_open [LINE...]
books_open() {
	app books books "$@"
	echo key | cell -q secret set api-key --cell books
	site_deploy
}

owners() { cell app owners --json | jq -r '.names[] | "\(.name)=\(.owner)"' | sort | xargs; }
advice() { sed -n "s/.*   //p" <<<"$output" | grep -F "$1" | head -n 1; }
changed() { cell secret list --json | jq '.secrets[] | select(.name == "api-key").changed_ms'; }
all_of_books='api-key=books global.config/rate=books keeper=books orders=books'

@test "without private, the plan, the deploy and cell secret warn, until shares agrees" {
	mesh_up 1
	books_open
	app bikes bikes
	run -0 cell secret set api-key --cell bikes <<<other
	[[ $output == *'warning: the secret api-key belongs to books, which gets the new value too'* ]]
	for options in --plan --grant; do
		run -0 cell deploy "$options"
		for whole in 'topic orders' 'role keeper' 'secret api-key' 'table global.config/rate'; do
			[[ $output == *"warning: the $whole belongs to the application books"* ]]
		done
	done
	advice shares >>bikes.app
	run -0 site_deploy
	[[ $output != *belongs* ]]
	[ "$(owners)" = "$all_of_books" ]

	# The owner hears of it when it becomes private, and its guest runs on.
	app books books 'private = yes'
	run -0 site_deploy
	[[ $output == *'warning: the application bikes uses the topic orders of books too'* ]]
	cell call bikes buy '{"id": 1}'
	cell restart bikes
	cd ../bikes
	run ! cell deploy --plan
	cell rollout undo books
	cell deploy --plan
}

@test "a private application refuses others, also a cell alone, unless shares lists them" {
	mesh_up 1
	books_open 'private = yes'
	before=$(changed)
	app bikes bikes 'private = yes'
	run ! cell secret set api-key --cell bikes <<<other
	[[ $output == *'the secret api-key belongs to the private application books'* ]]
	run ! cell secret set api-key <<<other
	run ! cell secret grant api-key bikes
	run ! cell secret remove api-key
	sshd_start 1
	printf '[env production]\nservers = %s\n' "${sshd_url[1]}" >>bikes.app
	run ! cell secret set api-key --env production <<<other
	[[ $output == *'belongs to the private application books'* ]]
	[ "$(changed)" = "$before" ]

	for options in --plan --force ./bikes; do
		run ! cell deploy "$options"
		[[ $output == *'the topic orders belongs to the application books, which is private'* ]]
		[[ $output == *'the role keeper belongs'* ]]
	done
	[ "$(cell app list --json | jq -r '.apps[].app')" = books ]

	advice shares >>../books/books.app
	cd ../books
	[[ $(cell deploy --plan) == *shares*bikes* ]]
	site_deploy
	echo new | cell secret set api-key
	cd ../bikes
	cell secret grant api-key bikes
	run -0 site_deploy
	[[ $output == *'the topic orders belongs to the application books, and bikes shares it'* ]]
	[ "$(cell app owners --json | jq -c '[.names[].guests] | unique')" = '[["bikes"]]' ]
}

@test "a private application refuses a build and a run of others, unless shares lists them" {
	mesh_up 1
	books_open 'private = yes'
	app bikes bikes
	for command in 'run ./bikes' 'run --load ./bikes' 'build -C bikes'; do
		# shellcheck disable=SC2086 # words
		run ! cell $command
		for whole in 'topic orders' 'table global.config/rate'; do
			[[ $output == *"the $whole belongs to the application books, which is private"* ]]
		done
	done
	run ! cell run ./bikes
	[[ $output == *'the role keeper belongs'* && $output == *'the secret api-key belongs'* ]]
	shares=$(advice shares)
	run -3 cell run bikes

	# A build would change the table of books.
	sed -i 's/int64_t id; };$/int64_t id; int64_t spokes; };/' bikes/bikes.c
	run ! cell build -C bikes
	[[ $output == *'none was provisioned'* ]]
	[[ $(cell db tables --json) != *spokes* ]]

	# Only the built program shows a role. The node knows it from the time before.
	plain wheels
	cell -q build -C wheels --fix -- -s
	cell -q run --load ./wheels
	sed -i 's/^\[\[cell::handler/[[auth::role("keeper")]];\n&, auth::require(role = "keeper")/' wheels/wheels.c
	run ! cell build -C wheels --fix
	[[ $output == *'the role keeper belongs'* ]]
	cell -q retire wheels
	run ! cell run wheels
	[[ $output == *'the role keeper belongs'* ]]
	# A call would still start it.
	run -8 cell health --mesh
	[[ $output == *'cell disable wheels'* ]]
	run -8 cell health
	[[ $output =~ \`(cell\ app\ check\ [^\`]*)\`.*'cell disable wheels' ]]
	run ! eval "${BASH_REMATCH[1]}"
	[[ $output == *'the role keeper belongs'* ]]
	cell -q disable wheels
	cell health
	cell -q enable wheels

	# The owner's own cells pass.
	cp -a wheels ../books
	cell app check ../books/wheels
	cd ../books
	echo "$shares" >>books.app
	site_deploy
	cd ../bikes
	cell -q run wheels
	cell health wheels
}

@test "health finds the role of a program that tells no schema without its node" {
	mesh_up 1
	books_open 'private = yes'
	cd "$BATS_TEST_TMPDIR"
	site_program late <<-C
		[[auth::role("keeper")]];
		struct [[db::table]] note { [[db::key]] int64_t id; };
		[[cell::handler, auth::require(role = "keeper")]] static int ping(struct cell_call *) { return 0; }
		int main(void)
		{
			struct cell_call *call = cell_open("late");
			return cell_exit(call, cell_serve_linked(call) ?: note_put(call, &(struct note){ 1 }) ?: cell_loop_run(call));
		}
	C
	# The build runs it, and asks again.
	run ! cell build -C late --fix
	[[ $output == *'the roles of late are not checked until it runs'*'the role keeper belongs'* ]]
	run -8 cell health late
	[[ $output == *'cell disable late'* ]]
}

@test "a private application does not slip into the names of another" {
	mesh_up 1
	books_open
	app bikes bikes 'private = yes'
	cell secret grant api-key bikes
	run ! site_deploy
	[[ $output == *'the role keeper belongs to the application books, and bikes is private'* ]]
	advice shares >>bikes.app
	site_deploy
}

@test "an undo leaves the owner its data, and cell app delete frees the name" {
	mesh_up 1
	app books plain 'private = yes'
	site_deploy
	app books books 'private = yes'
	echo key | cell -q secret set api-key --cell books
	site_deploy --accept callers
	cell call books buy '{"id": 1}'
	cell db put global.config/rate id=1
	cell rollout undo books --grant --accept callers
	[ "$(owners)" = 'api-key=books global.config/rate=books orders=books' ]

	app bikes bikes 'private = yes'
	run ! site_deploy
	[[ $output == *'the topic orders belongs to the application books'* ]]
	[[ $output == *'warning: the application books has had the role keeper'* ]]
	(cd .. && eval "$(advice 'app delete') && $(advice 'db drop') && $(advice 'secret remove')")
	echo key | cell secret set api-key --cell bikes
	site_deploy
	cell call bikes buy '{"id": 2}'
	[ "$(owners)" = "${all_of_books//books/bikes}" ]

	# The first owner can neither return to the name, nor delete the new owner's messages.
	run ! cell rollout undo books --to 2 --grant --accept callers
	[[ $output == *'the topic orders belongs to the application bikes'* ]]
	cell app remove bikes
	run ! cell app delete books topic orders
	[[ $output == *'belongs to the application bikes, so nothing was deleted'* ]]
}

@test "a cell of the same name does not get the data that another application has left" {
	mesh_up 1
	app books plain 'private = yes'
	site_deploy
	cell db put books/note id=1
	cell app remove books
	app library plain
	run ! site_deploy
	[[ $output == *'the application books has left data under the cell books'* ]]
	site_deploy --accept other-app
	[ "$(site_rows books/note)" = 1 ]
}

@test "the owner follows the rename of a topic and of the application, and a restore" {
	servers_new 1
	books_open 'private = yes'
	cell call books buy '{"id": 1}'
	app books renamed 'private = yes' '[renamed]' 'topic.orders = purchases'
	site_deploy
	app library renamed 'private = yes'
	site_deploy --accept other-app
	expected="${all_of_books//books/library} purchases=library"
	[ "$(owners)" = "$expected" ]

	cell -q backup --mesh "$BATS_TEST_TMPDIR/mesh.tar"
	servers_lose 1
	servers_new 2
	cell -q restore "$BATS_TEST_TMPDIR/mesh.tar"
	[ "$(owners)" = "$expected" ]
	app bikes bikes
	run ! site_deploy
	[[ $output == *'the topic orders belongs to the application library, which is private'* ]]
}
