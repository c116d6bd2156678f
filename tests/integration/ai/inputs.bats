#!/usr/bin/env bats
# Generated inputs: ai-macros(7).

load project
load "$CELL_TOP/tests/lib/follow"

@test "the page's example works as typed" {
	follow ai-macros.7 EXAMPLES
}

@test "inputs keep the rules and reach their edges, and a second review agrees" {
	cp "$BATS_TEST_DIRNAME"/kinds.[ch] .
	cell -q build --fix
	echo 'assert(keeps_rules && bad_wrapped(call, &(struct order){ .email = "", .name = "" }) < 0);' |
		install -D /dev/stdin .cell/ai/kinds.c.bad_wrapped.test
	run -0 cell ai review
	echo "$output"
	[[ $output == *'bad_edge: '*'{count = 1000,'* ]]
	[[ $output == *'bad_loop: it computes for more than 2 s'* ]]
	[[ $output == *"stream: inputs of the type 'struct item_sink *' cannot be generated"* ]]
	prints "$(echo bad_{copy,edge}:inputs bad_header:{analyzer,inputs} bad_loop:inputs bad_wrapped:{analyzer,inputs})" found
	cp -r .cell/ai first
	cell ai review bad_copy bad_edge
	diff -r first .cell/ai
	echo '#define MORE 1' >>kinds.h
	[[ $(cell ai list bad_edge 2>&1) == *'no review'* ]]
}

@test "the numbers in a function are edges" {
	cat >bank.c <<-'C'
		#include <string.h>
		[[ai::test]] int name(const char *s) { char b[40]; return strlen(s) > 40 ? 0 : *strcpy(b, s); }
		[[ai::test]] int rate(int day) { return day < 0 || day > 365 ? 0 : 1000 / (365 - day); }
	C
	cell ai review
	prints 'name:inputs rate:inputs' found
}

@test "the review says that no input got past a table" {
	cat >bank.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] pot { [[db::key]] int32_t id; int32_t people; };
		[[ai::test]] int share(struct cell_call *call, int id) {
			struct pot pot;
			return pot_get(call, id, &pot) ?: 100 / pot.people;
		}
		[[ai::test]] int refuse(struct cell_call *call) { return cell_refuse(call, CELL_UNAVAILABLE, "no"); }
		[[ai::test]] int reword(struct cell_call *call, int id) {
			struct pot pot;
			return pot_get(call, id, &pot) ? cell_refuse(call, CELL_NOT_FOUND, "no pot") : 0;
		}
		[[ai::test]] int scan(struct cell_call *call, int id) {
			struct pot_cursor all = pot_each_from(call, id);
			return pot_next(&all) || pot_end(&all) ? cell_refuse(call, CELL_INTERNAL, "no") : 0;
		}
	C
	cell -q build --fix
	run -0 cell ai review
	[[ $output == *'note: share: 1500 inputs reached a table or another cell, and none got past'* ]]
	[[ $output == *'note: reword: 1500 inputs reached'* ]]
	[[ $output == *'note: scan: 1500 inputs reached'* ]]
	[[ $output != *'refuse: '* ]]
}

@test "a test covers other files, whose change outdates it, and a program with its own main" {
	echo '[[ai::test]] int outer(int n) { int inner(int); return inner(n); } int main(void) {}' >bank.c
	mkdir lib
	echo 'int inner(int n) { return n + 1; }' >lib/inner.c
	cell ai review
	prints outer:inputs found
	run -0 cell build
	[[ $output != *'no review'* ]]
	echo 'int inner(int n) { return n; }' >lib/inner.c
	run -0 cell build
	[[ $output == *'note: outer: it has no review of the present sources'* ]]
	cd lib
	[[ $(cell ai list 2>&1) == *'no review'* ]]
	cell ai review
	[[ $(cell ai list 2>&1) != *'no review'* ]]
	prints '' found
}
