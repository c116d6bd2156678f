#!/usr/bin/env bats
# chain::contract at compile time. No account is set up, so the build can reach no chain.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	project_enter "$dir/project"
	cp "$CELL_TOP/tests/fuzz/corpus/chain_abi/artifact" book.json
}

teardown() { node_stop; }

# refuses ARGUMENTS TEXT
refuses() {
	echo "[[chain::contract($1)]];" >wrong.c
	run -1 cellc --start $flags -c wrong.c
	[[ $output == *"wrong.c:1:"*"$2"* ]]
}

@test "names that C has taken compile, and the code follows the file" {
	sed 's/$/\r/' book.json | iconv -t UTF-16 >windows.json
	cat >book.c <<-'C'
		#include <errno.h>
		[[chain::contract(book = "book.json", copy = "windows.json", account = "treasury")]];
		int main(void)
		{
			struct cell_call *call = cell_open("book");
			const uint8_t words[64] = { [31] = 32 };
			const struct cell_chain_log log = { "book", { 32, words }, { 64, words } };
			struct book_noted_event noted;

			cell_assert(book_noted_event_decode(call, log, &noted) == 0 && noted.bool_.bytes[31] == 32);
			cell_assert(copy_noted_event_decode(call, log, NULL) == CELL_NOT_FOUND);
			return cell_exit(call, 0);
		}
	C
	cellc --start $flags -Wall -Wextra -Wpedantic -Werror -o book book.c $libs
	./book
	CELL_RUNDIR=$dir/none cellc --frozen $flags -c book.c
	sed -i s/Noted/Written/ book.json
	run -1 cellc $flags -c book.c
	[[ $output == *book_noted_event* ]]
}

@test "a log is only its own event" {
	cp "$BATS_TEST_DIRNAME"/events/* .
	cellc --start $flags -o events events.c $libs
	./events
}

@test "a personal member in an argument gets a warning" {
	echo '[{"name": "greet", "inputs": [{"type": "string"}]}]' >wall.json
	cat >wall.c <<-'C'
		[[chain::contract(wall = "wall.json")]];
		struct [[cell::message]] guest { const char *id; [[security::pii]] const char *email; };
		int wall_own(const char *text);
		int greet(struct cell_call *call, const struct guest *in)
		{
			if (wall_greet(call, in->id, (struct guest){ .email = "" }.id, NULL) || wall_own(in->email))
				return wall_greet(call, (in->id), in->email, NULL);
			return wall_greet_simulate(call, in[0].email);
		}
	C
	for mode in --start --frozen; do
		run -0 cellc $mode $flags -c wall.c
		[[ $output == *"wall.c:7:"*"'email' is personal in struct guest, and wall_greet()"*wall.c:8:* ]]
		[[ $output != *wall.c:6:* ]]
	done
}

@test "a wrong attribute says what to write" {
	refuses '"book.json"' 'token = "erc20.json"'
	refuses 'book = 1' 'token = "erc20.json"'
	refuses 'account = "treasury"' 'token = "erc20.json"'
	refuses 'Book = "book.json"' "a-z, 0-9 and '_'"
	refuses 'book = "book.json", book = "book.json"' 'given twice'
	refuses 'book = "book.json", account = "a b"' "name of a key's secret"
	refuses 'book = "none.json"' 'a path starts at'
	sed -i s/int24/int25/ book.json
	refuses 'book = "book.json"' "book.json: \$get: size_t: 'int25' is not a type"
}
