#!/usr/bin/env bats
# cell dev, and the web application of cell new --web.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/until"

setup() {
	compile_setup
	compile_by_make
	node_folder dev
	export CELL_TELEMETRY_HTTP=off
	unset MAKEFLAGS MFLAGS MAKEOVERRIDES CC
	cd "$dir" || return
	dev=
}

teardown() {
	[ -n "${dir:-}" ] || return 0
	[ -z "$dev" ] || dev_stop TERM || true
	cat "$dir/shown" || true
	cell -q down --force || true
	until_so 10 prints '' pgrep -af -- "$dir"
	rm -rf "$dir"
}

# dev_start ARGUMENT...: `cell dev` as $dev, until its first build has ended
dev_start() {
	: >"$dir/shown"
	cell dev "$@" >"$dir/shown" 2>"$dir/errors" 3>&- &
	dev=$!
	until_so 90 shows 'is ready\|failed'
}

# dev_stop SIGNAL: returns its status
dev_stop() {
	local pid=$dev
	dev=
	kill "-$1" "$pid"
	wait "$pid"
}

shows() { grep -q -- "$1" "$dir/shown"; }
rounds() { grep -c '^cell dev: .*\(is ready\|failed\)' "$dir/shown"; }
says() { prints "{\"text\":\"$1\"}" curl -s "$url${2:-/word}"; }
is_unknown() { ! cell ps --all | awk '{ print $2 }' | grep -qx "$1"; }

# saved COMMAND...: run it, and wait for the one build that it starts
saved() {
	local before
	before=$(rounds)
	"$@"
	until_so 60 prints $((before + 1)) rounds
}

# word_new NAME [PATH]: a small project in the folder NAME, whose route says "one"
word_new() {
	cell -q new --web "$1"
	rm -r "$1"/{notes.[ch],test.c,web}
	printf '[cell]\nexec = build/%s\n' "$1" >"$1/$1.cell"
	echo 'const char *word(void) { return "one"; }' >"$1/word.c"
	cat >"$1/route.c" <<-C
		#include <cell/cell.h>
		[[cell::service("$1")]];
		struct [[cell::message]] said { const char *text; };
		const char *word(void);
		[[cell::handler, http::get("${2:-/word}", public = true)]]
		static int say(struct cell_call *, struct said *out) { out->text = word(); return 0; }
	C
}

word_start() {
	word_new word
	cd word || return
	dev_start
	url=$(cell http address)
	says one
}

@test "a new web application has a page, a guard, a table and a test that work" {
	run -2 cell new --web note
	run -0 cell new --web my-notes 'my folder'
	[[ $output == *"cd 'my folder'"* ]]
	cd 'my folder'
	cell -q up
	echo 'correct horse' | cell -q auth add ada
	dev_start
	url=$(cell http address)
	shows "^cell dev: my-notes is ready at $url "
	run ! shows 'warning\|error'
	curl -sf "$url/" | grep -q '<title>my-notes</title>'
	prints 401 curl -s -o /dev/null -w '%{http_code}' "$url/api/notes"
	curl -sf -c "$dir/jar" "$url/auth/login" --json '{"username": "ada", "password": "correct horse"}'
	curl -sf -b "$dir/jar" "$url/api/notes?key=hush" --json '{"text": "tea"}'
	until_so 10 shows '^[0-9:]* my-notes POST /api/notes 200 [0-9.]*[mu]\?s$'
	shows ' my-notes GET /api/notes 401 '
	shows ' auth POST /auth/login 200 '
	run ! shows 'hush\|horse'

	saved sed -i 's/<h1>/&new /' web/index.html
	curl -sf "$url/" | grep -q '<h1>new '
	prints '{"notes":[{"id":"1","author":"ada","text":"tea"}]}' curl -s -b "$dir/jar" "$url/api/notes"
	run -0 cell test
	[[ $output == *'ok: the notes'* ]]
	dev_stop INT
	[ ! -s "$dir/errors" ]
}

@test "each way to save gives one build, and other files give none" {
	word_start
	as_vim() {
		touch .word.c.swp 4913
		rm 4913
		mv word.c word.c~
		sed s/one/two/ word.c~ >word.c
		rm word.c~
	}
	saved as_vim
	says two

	echo /made/ >>.gitignore
	mkdir made
	touch made/file '#word.c#' .hidden 4913
	in_new_folder() {
		mkdir -p "$dir/src/deep"
		echo 'const char *far(void) { return "far"; }' >"$dir/src/deep/far.c"
		echo 'const char *far(void); const char *word(void) { return far(); }' >"$dir/word.c"
		mv "$dir/src" "$dir/word.c" .
	}
	saved in_new_folder
	says far
	shows '^cell dev: src/deep/far.c and more changed'
	saved sed -i 's/"far"/"near"/' src/deep/far.c
	says near

	# make alone would miss this file, which is older than its object.
	echo 'const char *word(void) { return "old"; }' >"$dir/old.c"
	touch -d '1 hour ago' "$dir/old.c"
	saved mv "$dir/old.c" word.c
	says old
	prints 5 rounds
}

@test "a failed build names a cell that the old version may no longer call" {
	word_start
	saved sed -i '$a [uses]\ngreeter = app ops' word.cell
	saved sed -i '1i oops' word.c
	saved sed -i 's/app ops/app/' word.cell
	shows 'failed, and the running word may no longer call greeter on the channel ops'
	saved sed -i /greeter/d word.cell
	shows 'failed, and the running word may no longer call greeter on the channel app'
}

@test "the old version serves after an error, and after a crash at the start" {
	word_start
	saved sed -i '1i oops' word.c
	shows '^word.c:1:[0-9]*: error: '
	shows '^cell dev: failed, but word still serves; waiting for a save$'
	says one

	saved sed -i '1c int lost(void); int find(void) { return lost(); }' word.c
	shows 'undefined reference to .lost'
	says one

	saved sed -i '1c [[gnu::constructor]] static void die(void) { __builtin_trap(); }' word.c
	shows 'ended before it was ready'
	says one
	prints 1 jq '.instances | length' <<<"$(cell ps --json word)"

	saved sed -i -e 1d -e s/one/two/ word.c
	says two
	saved sed -i '$a nonsense' word.cell
	shows 'word.cell:3'
	says two
	dev_stop INT
	is_unknown word
}

@test "it shows a cell's log and its crash, and no secret of a path" {
	word_new word
	cat >>word/route.c <<-'C'
		#include <stdlib.h>
		struct [[cell::message]] reset { [[cell::secret]] const char *token; };
		[[cell::handler, http::post("/reset/{token}", public = true)]]
		static int reset(struct cell_call *, const struct reset *in)
		{
			cell_log(CELL_LOG_INFO, "word", "reset", "by=ada");
			if (*in->token == '!')
				abort();
			return 0;
		}
	C
	CFLAGS=-g LDFLAGS='' dev_start -C word
	url=$(cell http address)
	curl -s -X POST "$url/reset/hush"
	curl -s "$url/reset/hush"
	curl -s --request-target $'/a\xff' "$url"
	curl -s -X POST "$url/reset/!"
	until_so 10 shows ' word sub=word event=reset by=ada$'
	until_so 10 shows 'route.c:14'
	until_so 10 shows ' word ended: .*SIGABRT'
	until_so 10 shows ' word POST /reset/{token} 503 '
	shows ' word POST /reset/{token} 204 '
	shows ' word GET /reset/{token} 405 '
	shows ' http (malformed request) 400 '
	run ! shows hush

	# Each request has its line, also at the next instance of http.
	cell -q restart http
	curl -s "$url/word" "$url/word" "$url/word"
	until_so 10 prints 3 grep -c ' word GET /word 200 ' "$dir/shown"
}

@test "with --sanitize, Ctrl-C shows the line of a leak" {
	word_new word
	printf '#include <string.h>\nconst char *word(void) { return strdup("one"); }\n' >word/word.c
	LDFLAGS='' dev_start --sanitize -C word
	url=$(cell http address)
	# The last block may still be in a register, or on the stack.
	says one
	says one
	dev_stop INT
	shows 'LeakSanitizer: detected memory leaks'
	shows 'in word .*word.c:2'
	run ! shows 'ended'
}

@test "however it ends, the cell leaves the node; a second one is refused" {
	word_start
	run -7 cell dev
	[[ $output == *'another `cell dev` runs word already'* ]]
	says one
	dev_stop HUP
	# The node lists it until each watcher has seen its instance end.
	until_so 10 is_unknown word

	# It is killed in a build that would never end.
	dev_start
	printf 'all: stuck\nstuck:\n\ttail -f %s\n' "$dir/errors" >>Makefile
	until_so 30 pgrep -f "^tail -f $dir"
	dev_stop KILL || true
	until_so 10 prints '' pgrep -f "^tail -f $dir"
	until_so 10 is_unknown word

	sed -i /stuck/,\$d Makefile
	cell -q run .
	dev_start
	dev_stop INT
	shows 'word stays in the node'
	says one

	dev_start
	cell -q down
	status=0
	wait "$dev" || status=$?
	dev=
	[ "$status" -eq 4 ]
}

@test "it leaves a deployed cell alone, and one of another folder" {
	word_new word
	cell -q build -C word -- -s
	cp -r word copy
	run -7 cell dev -C copy
	[[ $output == *'cell forget word' ]]
	cell -q deploy ./word
	url=$(cell http address)
	sed -i s/one/two/ word/word.c
	run ! cell dev -C word
	[[ $output == *'word is deployed on this node'* ]]
	says one
}

@test "it takes a whole application, also a cell that is added later" {
	word_new front /front
	word_new back /back
	printf '[app]\ncells = front\n' >shop.app
	dev_start
	url=$(cell http address)
	shows "shop is ready at $url"
	saved sed -i 's/front/& back/' shop.app
	saved sed -i s/one/two/ back/word.c
	says one /front
	says two /back
	until_so 10 shows ' back GET /back 200 '
	run -7 cell dev -C back
	dev_stop INT
	is_unknown front
	is_unknown back
}

@test "a user's own cell or command dev keeps its name" {
	word_new dev
	dev_start -C dev
	prints '{"text":"one"}' cell call dev say
	printf '#!/bin/sh\necho mine\n' >cell-dev
	chmod +x cell-dev
	PATH=$PATH:$dir prints mine cell dev
}
