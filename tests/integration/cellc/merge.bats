#!/usr/bin/env bats
# .cell in version control: few files, merges, older folders.

load "$CELL_TOP/tests/lib/node"

setup_file() {
	node_start "sandbox = none"
	export dir core
	cell -q run validate
	cell -q run celldb
}

teardown_file() {
	node_stop
}

setup() {
	program=p$BATS_TEST_NUMBER
	project_enter "$dir/$program" "$program"
	flags="-I$CELL_BUILD/include"
	export GIT_CONFIG_GLOBAL=/dev/null GIT_AUTHOR_NAME=t GIT_COMMITTER_NAME=t EMAIL=t@localhost
	git init -q -b main .
	printf '*.o\ngenerated\n' >.gitignore
}

commit() {
	git add .
	git commit -qm "$1"
}

# expand ARGUMENT...: update .cell, and provision nothing
expand() { cellc $flags -fsyntax-only "$@"; }

# number MEMBER: its numbers as a field and as a column
number() { sed -n "s/^kept .* \(field\|column\) $1 = //p" .cell/{cell,db}.schema.lock | xargs; }

# The branches main and other each add a member at one place, and a method.
two_branches() {
	printf '[cell]\nname = %s\nexec = ./%s\n[uses]\ncelldb = app, macro\n' "$program" "$program" >"$program.cell"
	cat >a.c <<-C
		#include <cell/cell.h>
		struct [[cell::message, db::table]] account {
			[[db::key]] uint64_t id;
		};
		[[cell::service("$program")]];
	C
	expand a.c
	commit first
	git branch other
	for pair in main:nick other:zone; do
		git checkout -q "${pair%:*}"
		sed -i "s/^};/\t[[db::default(0)]] int32_t ${pair#*:};\n&/" a.c
		echo "[[cell::handler]] int ${pair#*:}(struct cell_call *call, struct account *out) { return !call || !out; }" >>a.c
		expand a.c
		commit "$pair"
	done
	git checkout -q main
}

# Only the source may have conflicts. Keep both sides of them.
merge_other() {
	run -1 git merge -q other
	[ "$(git diff --name-only --diff-filter=U | xargs)" = "${1:-a.c}" ]
	git show other:a.c >theirs
	git show main~:a.c >base
	git show main:a.c >a.c
	git merge-file --diff3 --union a.c base theirs
	rm base theirs
}

@test "the example grocer commits few files, and a clone builds offline, also with CRLF" {
	cp -r "$CELL_TOP/cells/examples/grocer/"{.cell,tables.h,checkout.c,grocer.cell} .
	expand checkout.c
	commit grocer
	[ "$(git ls-files .cell | xargs -n 1 basename | xargs)" = \
		".gitattributes .gitignore cell.schema.lock db.schema.lock generated project" ]
	[[ $(git check-attr linguist-generated .cell/generated) == *": set" ]]
	git clone -q -c core.autocrlf=true . clone
	cd clone
	grep -q $'\r' .cell/generated
	CELL_RUNDIR=/nonexistent cellc $flags --frozen -Werror -MMD -c checkout.c
	[ ! -e .cell/state ]
	run ! grep exp/ checkout.d
	rm checkout.d
	expand --offline checkout.c
	[ -z "$(git status --porcelain)" ]
}

@test "columns, fields and methods of two branches merge, and what is live keeps its number" {
	two_branches
	git checkout -q other
	cellc $flags -c a.c
	cell db put "$program/account" id=1 zone=7
	git checkout -q main
	merge_other
	run -0 cellc $flags -c a.c
	[[ $output == *"note: account: two branches gave away number 2 (nick,zone)"* ]]
	# No program runs, so nothing tells which of the fields is deployed.
	[ "$(number nick), $(number zone)" = "3 3, 4 2" ]
	[ "$(cell db scan "$program/account" --csv | tr -d '\r' | xargs)" = "id,nick,zone 1,0,7" ]
	commit merged
	rm -r .cell/state
	cellc $flags --frozen -c a.c
	cellc $flags --locked -c a.c
	# One plan each for the struct, the service and the two methods.
	[ "$(grep -c '^file .*\.plan$' .cell/generated)" -eq 4 ]

	# The database of the other developer.
	cell db drop --force "$program/account"
	git checkout -q main~
	cellc $flags -c a.c
	cell db put "$program/account" id=1 nick=5
	git checkout -q main
	run -1 cellc $flags -c a.c
	[[ $output == *"account.nick is column 2 in this database, but a merge gave that number to 'zone'"* ]]
	[ -z "$(git status --porcelain)" ]
	cell db scan "$program/account" --csv >rows.o
	cell db drop --force "$program/account"
	cellc $flags -c a.c
	cell db put "$program/account" --csv <rows.o
	[ "$(cell db scan "$program/account" --csv | tr -d '\r' | xargs)" = "id,nick,zone 1,5,0" ]
	[ -z "$(git status --porcelain)" ]
}

@test "a build resolves conflict markers, and a running program keeps its field" {
	echo '.cell/** merge=text' >.git/info/attributes
	git config merge.conflictStyle diff3
	two_branches
	cellc $flags -o "$program" a.c "$CELL_BUILD"/lib/libcell{-main,}.a -lev $(pkg-config --libs libprotobuf-c libsodium) -lm
	cell -q run .
	merge_other ".cell/cell.schema.lock .cell/db.schema.lock .cell/generated a.c"
	run -1 cellc $flags --frozen -c a.c
	[[ $output == *".cell/cell.schema.lock:"[0-9]*": merge conflict: run cell fetch"* ]]
	CPATH=$CELL_BUILD/include cell fetch
	run ! grep -rE '^(<<<<<<<|=======|>>>>>>>)' .cell
	[ "$(number nick), $(number zone)" = "2 2, 3 3" ]
	cellc $flags --frozen -c a.c
	cell -q retire "$program"
}

@test "other declarations merge without a build, and those that are gone leave" {
	message() { printf '#include <cell/cell.h>\nstruct [[cell::message]] s%s { [[validate::range(1, 9)]] int32_t a; %s};\n' $1 "$2" >$1.c; }
	message b
	message m
	expand b.c m.c
	commit first
	git checkout -qb other
	message c
	message m 'int32_t other; '
	expand c.c m.c
	commit c
	git checkout -q main
	message d
	message b 'int32_t more; '
	expand d.c b.c
	commit d
	git merge -q other
	expand --frozen -Werror b.c c.c d.c m.c
	rm c.c
	mv d.c d.h
	echo 'struct [[cell::message]] last { int32_t a; };' >>d.h
	echo '#include "d.h"' >>b.c
	expand b.c
	sed -i '$d' d.h
	expand b.c
	[ "$(sed -n 's/^begin //p' .cell/generated | xargs)" = "b.c struct:sb d.h struct:sd m.c struct:sm" ]
	[ "$(grep -c '^use ' .cell/cell.schema.lock)" -eq 3 ]
	[ -z "$(find .cell -name 'struct-sc-*' -o -name 'struct-last-*')" ]
	# Numbers outlast their declaration: it may come back.
	grep -q '^kept c.c struct:sc field a = 1' .cell/cell.schema.lock
}

@test "members keep their numbers if another branch renames their file or struct" {
	printf '#include <cell/cell.h>\nstruct [[cell::message, db::table]] sale {\n\t[[db::key]] int32_t id;\n\n\n};\n' >a.c
	expand a.c
	commit first
	git checkout -qb file
	git mv a.c b.c
	expand b.c
	commit file
	git checkout -qb struct main
	sed -i 's/]] sale/, db::renamed(from = "sale")]] deal/' a.c
	expand a.c
	commit struct
	git checkout -q main
	for member in price qty; do
		sed -i "4a int32_t $member;" a.c
		expand a.c
	done
	commit members
	for other in file struct; do
		git checkout -q --detach main
		git merge -q $other
		expand ./?.c
		[ "$(number price), $(number qty)" = "2 2, 3 3" ]
		expand --frozen ./?.c
		commit merged
	done
}

@test "an old folder migrates, with CRLF too, wherever a build is killed" {
	cp -r "$CELL_TOP/tests/formats/lock-1-released/." .
	commit old
	git clone -q -c core.autocrlf=true . clone
	cd clone
	expand --frozen shop.c
	[ -z "$(git status --porcelain --ignored)" ]
	# Each run gets one step further, as it writes nothing twice.
	for step in 1 2 3 4 5; do
		run -137 strace -o /dev/null -e trace=/^rename -e inject=/^rename:signal=KILL:when=2 \
			cellc $flags --offline -fsyntax-only shop.c
		expand --frozen shop.c
	done
	expand --offline shop.c
	git add .cell
	[ "$(git ls-files .cell | wc -l)" -eq 6 ]
	expand --frozen shop.c
}

@test "a folder of format 2 builds as it is" {
	cp -r "$CELL_TOP/tests/formats/lock-2/." .
	rm .cell/project
	commit old
	expand --frozen -Werror order.c
	expand --offline -Werror order.c
	[ -z "$(git status --porcelain)" ]
	sed -i s/static/STATIC/ .cell/generated
	run -1 expand --frozen order.c
	[[ $output == *".cell/generated lacks its code, or was edited"* ]]
}
