#!/usr/bin/env bats
# Tables and columns that are renamed, and older commits that are compiled again: on celldb and
# on PostgreSQL. And references between the tables of several source files.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/until"

setup() {
	compile_setup
	node_start
	project_enter "$dir/blog" blog
	ns=db provider=celldb
}

teardown() {
	[ -z "${watcher:-}" ] || kill "$watcher" 2>/dev/null || true
	postgres_stop
	node_stop
}

on_postgres() {
	postgres_start
	ns=postgres provider=postgres
}

# commit NAME: build blog.c as the program ../NAME, and keep what git would keep
commit() {
	cellc --start $flags -o "../$1" blog.c $libs 2>said || { cat said; return 1; }
	mkdir "../$1.git"
	cp -r blog.c .cell "../$1.git"
	rm -r "../$1.git/.cell/state"
}

# checkout NAME: compile that commit again. Its locks must hold.
checkout() {
	cp -r "../$1.git/." .
	cellc --locked $flags -c blog.c 2>said || { cat said; return 1; }
}

# blog: blog.c, whose program takes a verb
blog() {
	sed "s/NS::/$ns::/g" >blog.c <<-'C'
		#include <cell/cell.h>
		#include <stdio.h>
		#include <string.h>

		struct [[NS::table]] post {
			[[NS::key, NS::serial]] uint64_t id;
			[[NS::unique]] const char *slug;
			const char *blurb;
			[[NS::encrypted]] const char *secret;
			bool has_reply; [[NS::ref("post")]] uint64_t reply;
			[[NS::check(likes >= 0)]] int32_t likes;
		};
		struct [[NS::table]] remark {
			[[NS::key]] uint64_t id;
			[[NS::ref("post", on_delete = cascade)]] uint64_t about;
		};

		int main(int argc, char **argv)
		{
			struct cell_call *call = cell_open("blog");
			struct post p = { .slug = argv[argc - 1], .blurb = "hi", .secret = "psst" };
			uint64_t n;
			int err;

			setvbuf(stdout, NULL, _IOLBF, 0);
			if (strcmp(argv[1], "watch") == 0) {
				struct post_change_cursor all = post_watch(call, 0);

				for (const struct post_change *c; (c = post_change_next(&all)); )
					printf("%s\n", c->row ? c->row->slug : "gone");
				return cell_exit(call, post_change_end(&all));
			}
			if (strcmp(argv[1], "add") == 0) {
				err = post_insert(call, &p);
				if (!err)
					err = remark_put(call, &(struct remark){ p.id, p.id });
			} else {
				err = post_by_slug(call, p.slug, &p);
			}
			if (!err && strcmp(argv[1], "delete") == 0)
				err = post_delete(call, p.id);
			if (!err)
				err = remark_count(call, &n);
			if (!err)
				printf("%s %s %d\n", p.blurb, p.secret, (int)n);
			return cell_exit(call, err);
		}
	C
}

rename_table() {
	sed -i "s/post\([^g]\)/article\1/g; 5s/table/table, $ns::renamed(from = \"post\")/" blog.c
}

# table_story: a table is renamed, and back
table_story() {
	blog
	commit v1
	[ "$(../v1 add one)" = "hi psst 1" ]
	[ "$(../v1 add two)" = "hi psst 2" ]
	rename_table
	# A refused change takes the rename with it.
	cp blog.c good
	sed -i 's/likes >= 0/likes > 0/' blog.c
	run ! cellc $flags -c blog.c
	[[ $output == *"2 rows violate likes > 0"* && $output != *"renamed table"* ]]
	[ "$(../v1 get one)" = "hi psst 2" ]
	mv good blog.c
	sed -i '11a bool has_later; int32_t later;' blog.c
	sed -i 's/"psst" }/"psst", .has_later = true }/' blog.c
	commit v2
	grep -qx 'cellc: note: renamed table post to article' said
	node_kill "$provider"
	# Rows, the index, encrypted values, the counter and references have followed.
	[ "$(../v2 get one)" = "hi psst 2" ]
	[ "$(../v2 add three)" = "hi psst 3" ]
	run ! ../v2 add one
	[ "$(../v2 delete two)" = "hi psst 2" ]
	# The older program uses the same table.
	[ "$(../v1 add four)" = "hi psst 3" ]
	[ "$(../v2 get four)" = "hi psst 3" ]
	checkout v1
	grep -qx 'cellc: note: renamed table article to post' said
	run ! grep -E 'dropped column|stay behind' said
	[ "$(../v1 get three)" = "hi psst 3" ]
	[ "$(../v2 delete three)" = "hi psst 2" ]
	checkout v2
	grep -qx 'cellc: note: renamed table post to article' said
	[ "$(../v2 get four)" = "hi psst 2" ]
	# The old name is free once the attribute is gone.
	sed -n 5,12p ../v1.git/blog.c >>blog.c
	run ! cellc $flags -c blog.c
	[[ $output == *"blog.c:5:"*"error: $ns::renamed: 'post' is still a table of the program"* ]]
	sed -i '5s/, .*)]]/]]/; s/\[\[[a-z]*::check(likes >= 0)\]\] int32_t likes;$/int32_t likes;/' blog.c
	commit v3
	grep -q 'created table .*post' said
	[ "$(../v3 get four)" = "hi psst 2" ]
}

@test "a renamed table keeps all it has, and the commit before it still compiles" {
	table_story
	[ "$(cell db count post)" -eq 0 ]
	cell -q db verify
}

@test "the same on PostgreSQL, where constraints and indexes get the new name" {
	on_postgres
	table_story
	[ "$(sql 'SELECT count(*) FROM post')" -eq 0 ]
	[ "$(sql "SELECT string_agg(conname, ' ' ORDER BY conname) FROM pg_constraint
		WHERE conrelid = 'article'::regclass AND contype <> 'n'")" = "article_pkey article_reply_fkey" ]
}

# waits: a statement waits for a lock
waits() { [ "$(sql 'SELECT count(*) FROM pg_locks WHERE NOT granted')" -gt 0 ]; }

@test "the cell postgres is killed half-way through a rename, and nothing has changed" {
	on_postgres
	blog
	commit v1
	../v1 add one
	rename_table
	mkfifo statements
	"$PG_BIN/psql" -XqAt <statements >held 3>&- &
	exec 7>statements
	echo "BEGIN; LOCK remark; SELECT 'held';" >&7
	until_so 60 grep -qx held held
	cellc $flags -c blog.c 3>&- 7>&- &
	compiler=$!
	until_so 60 waits
	# Or cellc would repeat its request to the next instance.
	kill -9 "$compiler"
	node_kill macro postgres
	exec 7>&-
	[ "$(sql 'SELECT slug FROM post')" = one ]
	until_so 60 ../v1 get one
	commit v2
	[ "$(../v2 get one)" = "hi psst 1" ]
}

@test "a watch on PostgreSQL goes on over a rename, and finds the changes before it" {
	on_postgres
	blog
	commit v1
	../v1 add one
	../v1 watch >seen 3>&- &
	watcher=$!
	until_so 60 grep -qx one seen
	rename_table
	commit v2
	../v2 add two
	until_so 60 grep -qx two seen
	kill "$watcher"
	../v2 watch >again 3>&- &
	watcher=$!
	until_so 60 grep -qx two again
	[ "$(xargs <again)" = "one two" ]
}

# column_story: a column is renamed twice, and back
column_story() {
	blog
	commit v1
	../v1 add one
	sed -i "s/blurb/summary/g; 8s/const/[[$ns::renamed(from = \"blurb\")]] const/" blog.c
	sed -i "8a [[$ns::default(7)]] int32_t later;" blog.c
	commit v2
	sed -i 's/summary/lead/g; 8s/blurb/summary/' blog.c
	cellc $flags -c blog.c
	sed -i '8s/\[\[.*\]\] //' blog.c
	cellc $flags -c blog.c
	checkout v1
	[ "$(cat said)" = 'cellc: note: renamed column lead of table post to blurb' ]
	[ "$(../v1 get one)" = "hi psst 1" ]
	checkout v2
	[ "$(cat said)" = 'cellc: note: renamed column blurb of table post to summary' ]
	[ "$(../v2 get one)" = "hi psst 1" ]
}

@test "the commit before a column's rename compiles, and costs no value" {
	column_story
	[ "$(cell db get post 1 --json | jq -c '[.summary, .later]')" = '["hi",7]' ]
}

@test "the commit before a column's rename compiles on PostgreSQL, too" {
	on_postgres
	column_story
	[ "$(sql 'SELECT summary, later FROM post')" = 'hi|7' ]
}

# stranded_story: a struct was renamed without the attribute, which is added afterwards
stranded_story() {
	printf '#include <cell/cell.h>\nstruct [[%s::table]] post { [[%s::key]] int64_t id; };\n' $ns $ns >blog.c
	cellc --start $flags -c blog.c
	sed -i 's/ post / article /' blog.c
	run -0 cellc $flags -c blog.c
	[[ $output == *"the rows of post stay behind; for a rename, write [[$ns::renamed(from = \"post\")]]"* ]]
	sed -i "s/table/table, $ns::renamed(\"post\")/" blog.c
	run ! cellc $flags -c blog.c
	[[ $output == *"table 'post' cannot become 'article', which exists already"* ]]
	advice=$(sed -n 's/.*drop the other: //p' <<<"$output")
}

@test "a build suggests a rename only for a table with like columns" {
	cat >blog.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] draft { [[db::key]] int64_t id; int64_t words; };
		struct [[db::table]] post { [[db::key]] int64_t id; const char *title; };
	C
	cellc --start $flags -c blog.c
	cat >blog.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table]] invoice { [[db::key]] int64_t id; int64_t cents; };
		struct [[db::table]] article { [[db::key]] int64_t id; const char *title; };
	C
	run -0 cellc $flags -c blog.c
	[[ $output == *'table article is new, and the rows of post stay behind'* ]]
	[[ $output != *'table invoice is new'* ]]
}

@test "a table that moves to another store gets advice that works" {
	printf '#include <cell/cell.h>\nstruct [[db::table]] post { [[db::key]] int64_t id; };\n' >blog.c
	cellc --start $flags -c blog.c
	cell -q db put post id=7
	sed -i 's/db::table/&(shared = "global.blog")/' blog.c
	run -0 cellc $flags -c blog.c
	[[ $output == *'post is new in the store global.blog; the rows of the store '*' stay behind'* ]]
	[[ $output == *'write [[db::renamed(from = "blog/post")]] at the struct'* ]]
	cell -q db drop global.blog/post
	sed -i 's|blog")|&, db::renamed(from = "blag/post")|' blog.c
	run -0 cellc $flags -c blog.c
	[[ $output == *'no table blag/post to move, so post starts empty; did you mean blog/post?'* ]]
	sed -i 's|blag/|blog/|' blog.c
	run ! cellc $flags -c blog.c
	[[ $output == *"table 'blog/post' cannot become 'global.blog/post', which exists already"* ]]
	[[ $output == *"rows of 'blog/post', drop the other: cell db drop global.blog/post"* ]]
	cell -q db drop global.blog/post
	[ "$(cellc $flags -c blog.c 2>&1)" = "cellc: note: moved table blog/post to global.blog/post" ]
	[ "$(cell db count global.blog/post)" -eq 1 ]
}

# ---- to another store ----------------------------------------------------------------------------

# service NAME POST REMARK: the current folder gets a cell whose tables have these attributes
service() {
	project_enter "$dir/$1" "$1"
	printf '[cell]\nname = %s\nexec = %s/%s\n[uses]\n%s = app macro\n' "$1" "$PWD" "$1" "$provider" >"$1.cell"
	sed "s/NS::/$ns::/g" >"$1.c" <<-C
		#include <cell/cell.h>
		[[cell::service("$1")]];
		struct [[cell::message, NS::crud, NS::table$2]] post {
			[[NS::key, NS::serial]] uint64_t id;
			[[NS::unique]] const char *slug;
			[[NS::encrypted]] const char *secret;
		};
		struct [[cell::message, NS::crud, NS::table$3]] remark {
			[[NS::key]] uint64_t id;
			[[NS::ref("post")]] uint64_t about;
		};
	C
}

# build NAME
build() { cellc --start $flags -o "$1" "$1.c" $main $libs; }

# post CELL SLUG
post() { cell call "$1" CreatePost "{\"slug\": \"$2\", \"secret\": \"psst\"}"; }

# has_it_all [FIRST-TABLE]: feed has the row, the secret, the index, the counter and the reference
has_it_all() {
	[ "$(cell call feed GetPost '{"id": 1}' | jq -r .secret)" = psst ]
	run -7 post feed one
	[ "$(post feed two | jq -r .id)" -gt 1 ]
	run ! cell call feed DeletePost '{"id": 1}'
	[[ $output == *remark* ]]
	run ! post blog three
	[[ $output == *"table blog/${1:-post} has moved to feed/${1:-post}"* ]]
}

# move_story WIPE: tables move when the owner compiles, and at a start if their program agrees
move_story() {
	local post=', NS::renamed(from = "blog/post")' remark=', NS::renamed(from = "blog/remark")'
	service blog ', NS::movable(to = "feed")' ', NS::movable(to = "feed")'
	build blog
	mv blog willing
	service blog '' ''
	build blog
	cell -q run .
	post blog one
	cell call blog CreateRemark '{"id": 1, "about": 1}'
	service feed "$post" ''
	run ! build feed
	[[ $output == *"a reference joins 'post' and 'remark': move both"* ]]
	service feed "$post" "$remark"
	run -0 build feed
	[[ $output == *"moved table blog/post to feed/post"* ]]
	cell -q run .
	has_it_all
	cd ../blog
	sed -i 's/const char \*slug;/& bool is_new;/' blog.c
	run ! cellc $flags -c blog.c
	[[ $output == *"table blog/post has moved to feed/post"* ]]
	# The same programs, where nobody compiles.
	cell -q retire blog
	cell -q retire feed
	$1
	cell -q run .
	post blog one
	cell call blog CreateRemark '{"id": 1, "about": 1}'
	run ! cell run ../feed
	[[ $output == *"'feed' may not take table blog/post: give it [[$ns::movable(to = \"feed\")]]"* ]]
	cell -q retire blog
	mv willing blog
	cell -q run .
	cell -q run ../feed
	has_it_all
}

wipe_celldb() {
	cell -q db drop --force feed/remark
	cell -q db drop --force feed/post
}

wipe_postgres() {
	sql 'DROP TABLE remark, post; DROP SCHEMA cell CASCADE'
	cell -q retire postgres
}

@test "tables move to another service with all they have, if an owner agrees" {
	move_story wipe_celldb
	cell -q db verify
}

@test "the same move on PostgreSQL" {
	on_postgres
	move_story wipe_postgres
	# A cell that still remembers the old store cannot write.
	run ! sql "INSERT INTO cell.changes (at, n, store, name) VALUES (1, 1, 'blog', 'post')"
	# And back, into another schema.
	service blog '(schema = "old"), NS::renamed(from = "feed/post")' '(schema = "old"), NS::renamed(from = "feed/remark")'
	build blog
	cell -q retire blog
	cell -q run .
	post blog four
	[ "$(cell call blog GetPost '{"id": 1}' | jq -r .secret)" = psst ]
	[ "$(sql 'SELECT count(*) FROM old.post')" -eq 3 ]
	run ! post feed five
	[[ $output == *"table feed/post has moved to blog/post"* ]]
	service till ', NS::renamed(from = "blag/post")' ''
	run -0 build till
	[[ $output == *"no table blag/post to move"*"did you mean blog/post?"* ]]
	service till ', NS::renamed(from = "blog/post")' ', NS::renamed(from = "blog/remark")'
	run ! build till
	[[ $output == *"table 'blog/post' cannot become 'till/post'"* ]]
}

@test "a cell that may use the macro cell does not move a table through it" {
	cat >blog.c <<-'C'
		#include <cell/cell.h>
		#include <macro.cell.h>
		#include <table.cell.h>
		[[cell::service("blog")]];

		[[cell::handler]]
		static int take(struct cell_call *call)
		{
			struct table_table table = { .store = "blog", .name = "post", .n_dropped = 1,
						     .dropped = (const char *[]){ "table feed/post" } };
			uint8_t body[256];
			struct macro_declared declared = { .ns = "db", .name = "table post", .body = body,
				.n_body = (size_t)(table_table_type.encode(&table, body) - body) };
			struct macro_provisioned out;

			return macro_provision(call, &(struct macro_provision_request){
				.declared = &declared, .n_declared = 1 }, &out);
		}
	C
	printf '[cell]\nname = blog\nexec = %s/blog\n[uses]\nmacro = app macro\n' "$PWD" >blog.cell
	cell -q run celldb
	build blog
	cell -q run .
	run ! cell call blog take '{}'
	[[ $output == *"only the node's owner may compile a move of table post"* ]]
}

@test "a replicated table moves to another store by the steps that the refusal names" {
	local raft='(replicate = "raft")' post=', NS::renamed(from = "blog/post")' remark=', NS::renamed(from = "blog/remark")'
	service blog "$raft" "$raft"
	build blog
	cell -q db put post id=1 slug=one secret=psst
	service feed "$raft$post" "$raft$remark"
	run ! build feed
	[[ $output == *'`cell db rename blog feed`'* ]]
	advice=$(grep -o 'cell db replicate[^[]*' <<<"$output")
	$advice
	run ! build feed
	[[ $output == *"build once without replicate"* ]]
	service feed "$post" "$remark"
	build feed
	service feed "$raft$post" "$raft$remark"
	run ! build feed
	advice=$(grep -o 'cell db replicate[^[]*' <<<"$output")
	$advice
	build feed
	[ "$(cell db count feed/post)" -eq 1 ]
	cd ../blog
	run ! cellc $flags -c blog.c
	[[ $output == *"has moved"* ]]
}

@test "a rename onto a table that exists says how to go on" {
	stranded_story
	$advice
	[ "$(cellc $flags -c blog.c 2>&1)" = "cellc: note: renamed table post to article" ]
	on_postgres
	stranded_story
	sql "$advice"
	[ "$(cellc $flags -c blog.c 2>&1)" = "cellc: note: renamed table post to article" ]
}

# ---- references ----------------------------------------------------------------------------------

AUTHOR='struct [[db::table]] author { [[db::key]] uint64_t id; };'
POST='struct [[db::table]] post { [[db::key]] uint64_t id; [[db::ref("author")]] uint64_t by; };'

# c_file NAME LINE...
c_file() { printf '%s\n' '#include <cell/cell.h>' "${@:2}" >"$1"; }

@test "a reference to a table that has left the file is refused, unless it has moved" {
	c_file post.c "$AUTHOR" "$POST"
	cellc --start $flags -c post.c
	c_file post.c "/* $AUTHOR */" "$POST"
	for _ in 1 2; do
		run ! cellc $flags -c post.c
		[[ ${lines[0]} == "post.c:3:56: error: db::ref: the program no longer declares table 'author'"* ]]
	done
	c_file post.c "${AUTHOR/]] author/, db::renamed(\"author\")]] writer}" "$POST"
	run ! cellc $flags -c post.c
	[[ $output == *"note: it is called 'writer' now"* ]]
	c_file post.c "$POST"
	c_file author.c "$AUTHOR"
	cellc $flags -c post.c
}

@test "tables of several files build in any order, and the link finds one that is gone" {
	c_file author.c "$AUTHOR"
	c_file post.c "$POST" 'int main(void) { uint64_t n; return post_count(cell_open("blog"), &n); }'
	run -0 cellc --start $flags -c post.c
	[[ $output == *"provisioned when the program starts" ]]
	cellc $flags -c author.c
	cellc -o blog post.o author.o $libs
	./blog
	# A tool may link a part of the tables; the program itself may not.
	cellc -o tool post.o $libs
	run ! cellc -o blog post.o $libs
	c_file author.c
	cellc $flags -c author.c
	run ! cellc -o tool post.o author.o $libs
	[[ $output == *"post.c: post.by refers to table 'author', which the program does not declare"* ]]
}

@test "another program may declare a shared table, and rename it" {
	shared='table(shared = "site")'
	c_file author.c "${AUTHOR/table/$shared}"
	cellc --start $flags -c author.c
	project_enter ../other
	c_file post.c "${POST/table/$shared}" 'int main(void) { return 0; }'
	cellc $flags -o other post.c $libs
	cd ../blog
	sed -i 's/]] author/, db::renamed("author")]] writer/' author.c
	cellc $flags -c author.c
	run ! cell db put post id=1 by=9
	[[ $output == *writer* ]]
	cd ../other
	run ! cellc $flags -c post.c
	[[ $output == *"note: it is called 'writer' now"* ]]
}

# shelf ENUMERATORS [MEMBERS [ATTRIBUTES]]: blog.c, whose program stores one book
shelf() {
	sed "s/NS::/$ns::/g" >blog.c <<-C
		#include <cell/cell.h>
		enum genre { $1 };
		struct [[NS::table${3:-}]] book {
			[[NS::key]] uint64_t id; enum genre genre; size_t n_also; const enum genre *also; ${2:-}
		};
		int main(void)
		{
			struct cell_call *call = cell_open("blog");
			const enum genre also[] = { 2 };

			return cell_exit(call, book_put(call, &(struct book){ .id = 1, .genre = 1, .n_also = 1, .also = also }));
		}
	C
}

enum_story() {
	shelf 'NOVEL, POETRY, SCIENCE, DRAMA'
	commit v1
	../v1
	shelf 'NOVEL, HORROR, SCIENCE, DRAMA'
	run ! cellc $flags -c blog.c
	[[ $output == *"1 row has a value of 'genre' that its enum no longer has"* ]]
	[[ $output == *"write HORROR [[$ns::renamed(from = \"POETRY\")]]"* && $output != *"of 'also'"* ]]
	shelf 'NOVEL, POETRY, MATHS, DRAMA'
	run ! cellc $flags -c blog.c
	[[ $output == *"1 row has a value of 'also' that its enum no longer has"* ]]
	# No row has DRAMA.
	shelf 'NOVEL, VERSE [[NS::renamed(from = "POETRY")]], SCIENCE, CRIME'
	commit v2
	../v1
	checkout v1
	checkout v2
	shelf 'NOVEL, VERSE, SCIENCE, CRIME'
	commit v3
}

@test "an enumerator that rows have may be renamed, but not replaced" {
	enum_story
	[[ $(cell db scan book) == *VERSE* ]]
}

@test "the same for an enumerator on PostgreSQL" {
	on_postgres
	enum_story
}

drop_story() {
	shelf 'NOVEL, POETRY, SCIENCE' 'int32_t price;'
	sed -i "s/int32_t price/[[$ns::default(5)]] &/" blog.c
	commit v1
	shelf 'NOVEL, POETRY, SCIENCE' '' ', NS::dropped("price")'
	commit v2
	checkout v1
	../v1
	checkout v2
	grep -q 'dropped column price' said
	# A later column of that name is not the one that was dropped.
	shelf 'NOVEL, POETRY, SCIENCE' 'bool has_price; double price;'
	commit v3
	cp ../v2.git/blog.c .
	cellc $flags -c blog.c 2>said
	run ! grep 'dropped column' said
}

@test "a dropped column that an older commit brought back is dropped again" {
	drop_story
}

@test "the same for a dropped column on PostgreSQL" {
	on_postgres
	drop_story
}

@test "one command gives a renamed program its tables of all modes" {
	local raft='(replicate = "raft")'
	more() {
		for mode in gossip sharded; do
			echo "struct [[db::table(replicate = \"$mode\")]] $mode { [[db::key]] uint64_t id; };"
		done
		echo 'struct [[db::table]] plain { [[db::key]] uint64_t id; };'
	}
	tables() { cell db tables --json | jq -c "[.. | select(.store? == \"$1\") | [.name, .mode, .rows]] | sort"; }
	service blog "$raft" "$raft"
	more >>blog.c
	build blog
	cell -q run .
	post blog one
	for table in gossip sharded plain; do cell -q db put "$table" id=1; done
	cell -q db put remark id=1 about=1
	before=$(tables blog)
	[[ $before == *sharded* ]]

	service feed "$raft" "$raft"
	more >>feed.c
	build feed
	cell -q db put feed/plain id=2
	run ! cell db rename blog feed
	[ "$(tables blog)" = "$before" ]
	${output##*give them up: }
	run ! cell db rename blog blog
	run ! cell db rename blgo feed
	cell db rename blog feed
	[ "$(tables feed)" = "$before" ]
	cell -q run .
	has_it_all plain
	build feed
	cell health
}
