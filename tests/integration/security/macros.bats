#!/usr/bin/env bats
# A program whose data a forget would miss does not build.
# shellcheck disable=SC2154,SC2086 # the helpers set lists of words

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"

setup() {
	skip_if_sanitized
	node_start
	compile_setup
	project_enter "$dir/inn" inn
	cat >inn.c <<-'E'
		[[cell::service("inn")]];
		struct [[db::table, security::subject(id)]] guest {
			[[db::key]] uint64_t id;
			[[security::pii]] const char *name;
		};
		struct [[db::table]] room { [[db::key]] uint64_t id; };
	E
	cellc --start $flags -c inn.c
}
teardown() { node_stop; }

# link_with SOURCE [OBJECT]
link_with() {
	printf '#include <cell/blob.h>\n%s\n' "$1" >more.c
	cellc --start $flags -L"$CELL_BUILD/lib" -o inn more.c ${2-inn.o} $main $libs
}

# lacks TABLE SOURCE
lacks() {
	run ! link_with "$2"
	[[ $output == *"more.c:2: the program has no table '$1' whose rows"* ]] || { echo "$output"; false; }
}

@test "a subject must name a table of subjects" {
	lacks gest '[[blob::bucket("a", subject = "gest")]];'
	lacks gest 'struct [[cell::message, security::subject(id, of = "gest")]] b { uint64_t id; };'
	lacks gest 'struct [[db::table, security::subject(id, of = "gest")]] c { [[db::key]] uint64_t id; };'
	lacks room 'struct [[db::table, security::subject(id)]] d { [[db::key, db::ref("room")]] uint64_t id; };'
	run -1 link_with 'struct [[db::table, security::subject(guest)]] f { [[db::key]] uint64_t id; uint64_t guest; };'
	[[ $output == *"'guest' is not unique"* ]]
	link_with '[[blob::bucket("a", subject = "guest")]]; [[blob::bucket("e", subject = "shop/customer")]];'
	# A tool need not link the table.
	link_with '[[blob::bucket("a", subject = "guest")]];' ''
}

@test "the marks cannot be switched off" {
	local feature
	for feature in security security::pii security::subject; do
		run -1 cellc $flags --features $feature=off -c inn.c
		[[ $output == *'cannot be switched off'* ]]
	done
}
