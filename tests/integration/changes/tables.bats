#!/usr/bin/env bats
# Tables that a release renames, or no longer declares.
# shellcheck disable=SC2034,SC2154 # variables of the helpers

load site
load "$CELL_TOP/tests/lib/engine"

setup() {
	[[ $BATS_TEST_DESCRIPTION != *'cut off'* ]] || mesh_switch
	site_start "$([[ $BATS_TEST_DESCRIPTION == *servers* ]] && echo 3 || echo 1)"
	own=$BATS_TEST_TMPDIR
	[[ $BATS_TEST_DESCRIPTION != *PostgreSQL* ]] || engine_choose postgres
	engine_start
}

teardown() {
	calls_stop
	engine_stop
	site_stop
}

# shop_write [SED]: posts, and comments that refer to them
shop_write() {
	sed -e "${1:-}" -e "${mode_edit:-}" -e "$to_engine" <<-'C' | site_program shop
		struct [[db::table]] post {
			[[db::key, db::serial]] uint64_t id;
			[[db::index]] const char *title;
			[[db::encrypted]] const char *note;
		};
		struct [[db::table]] comment { [[db::key]] uint64_t id; [[db::ref("post")]] uint64_t parent; };

		struct [[cell::message]] number { uint64_t id; };

		[[cell::handler]] int add(struct cell_call *call, const struct number *in, struct number *out)
		{
			struct post row = { .id = in->id, .title = "hello", .note = "private" };
			int err = post_insert(call, &row);

			out->id = row.id;
			return err;
		}
	C
}

to_article='s/\<post/article/g'

# shop_version [SED]
shop_version() {
	shop_write "${1:-}"
	site_builder_start
	# The node that builds has a server of its own.
	(
		export CELL_RUNDIR=$builder/run CELL_STATEDIR=$builder/state
		dir=$builder
		engine_start
		trap engine_stop EXIT
		cell -q build --fix -- -s
	)
	site_builder_stop
}

# shop_begin [SED [OPTION...]]: deploy the first version, and write rows
shop_begin() {
	shop_version "${1:-}"
	site_deploy "${@:2}"
	for _ in 1 2 3; do cell -q call shop add >/dev/null; done
	cell -q db put shop/comment id=1 parent=1
}

# The program is called until calls_end, which counts the calls that succeeded.
calls_begin() {
	: >"$own/calls"
	while [ -e "$own/calls" ]; do
		cell call shop add >>"$own/added" 2>>"$own/failed" && echo >>"$own/calls.done"
		sleep 0.1
	done 3>&- &
	caller=$!
}

calls_stop() {
	[ -n "${caller:-}" ] || return 0
	rm "$own/calls"
	wait "$caller"
	caller=
}

calls_end() {
	calls_stop
	diff /dev/null "$own/failed"
	n_calls=$(wc -l <"$own/calls.done")
}

# is_called NAME OTHER: only NAME is a table, and it has all that the first version wrote
is_called() {
	[ "$(cell db scan "shop/$1" --json | grep -c '"private"')" = $((3 + ${n_calls:-0})) ] || return
	! cell db count "shop/$2" 2>/dev/null
}

is_referred() {
	run ! cell db delete "shop/$1" 1
	run ! cell db put shop/comment id=2 parent=9999
}

# bats test_tags=engines
@test "a line renames a table under load, and an undo gives its name back" {
	shop_begin
	shop_version "$to_article"
	site_add renamed 'table.post = article'
	calls_begin
	site_deploy
	calls_end
	is_called article post
	is_referred article

	calls_begin
	site_undo
	calls_end
	is_called post article
	is_referred post

	site_deploy
	is_called article post
	is_referred article
	[ "$(cell call shop add --json | jq -r .id)" -gt $((3 + n_calls)) ]
}

# bats test_tags=engines
@test "an empty table of the new name gives way" {
	shop_begin
	cell -q db delete shop/comment 1
	shop_version "$to_article"
	# A start by hand makes that table, and points the reference at it.
	cell -q forget shop
	run ! shop/build/shop
	[ "$(site_rows shop/article)" = 0 ]
	site_add renamed 'table.post = article'
	if [ "$database" = mongo ]; then
		run ! site_deploy
		[[ $output == *"mongo drops no table"* ]]
		return
	fi
	site_deploy
	cell -q db put shop/comment id=1 parent=1
	is_called article post
	is_referred article
}

@test "a rollback gives the name back, and a search and a watch go on" {
	searched='s/table]] post/table, search::index]] post/; s/db::index/search::text/'
	shop_begin "$searched"
	mesh_begin 1 cell db watch shop/post --json >"$own/watched"
	site_add renamed 'table.post = article'
	# This start fails only where the table has its rows.
	shop_version "$searched; $to_article; \$a [[cell::start]] int seed(struct cell_call *call) \\
		{ return add(call, &(struct number){ .id = 1 }, &(struct number){ 0 }); }"
	run ! site_deploy
	[[ $output == *"seed: "*"id 1"* ]]
	until_so 60 is_called post article

	shop_version "$searched; $to_article"
	site_deploy
	cell -q call shop add >/dev/null
	until_so 60 eval 'cell search --wait shop/article hello | grep -q hello'
	until_so 30 grep -q hello "$own/watched"
}

# bats test_tags=engines
@test "the deploy judges the new declaration by the rows of the old name" {
	shop_begin
	site_add renamed 'table.post = article'
	shop_version "$to_article; s/db::index/db::unique/"
	run -1 site_deploy
	[[ $output == *"refuses the new version"*title* ]]
	run ! grep 'renamed table' <(cell logs "$database")
	is_called post article
}

@test "the deploy judges a renamed table anew, also if the old name has had its declaration" {
	shop_begin
	cp -a shop/.cell "$own/lock"
	shop_version 's/^.*db::encrypted.*/& [[db::default(1)]] int64_t stars;/'
	site_deploy
	cp -a "$own/lock/." shop/.cell
	site_add renamed 'table.post = article'
	shop_version "$to_article"
	run -1 site_deploy --plan
	[[ $output == *"3 rows have a value of 'stars'"* ]]
}

@test "a rename that cannot work is refused, and its advice works" {
	early='s/^.*db::index.*/bool has_n; int64_t n; &/'
	shop_begin
	shop_version "$early"
	site_deploy
	cp shop/.cell/db.schema.lock "$own"
	site_add renamed 'table.post = article'

	shop_version "$early; $to_article"
	run -1 site_deploy --accept numbers
	[[ $output == *"another number; restore .cell/db.schema.lock"*'db::renamed(from = "post")'* ]]

	cp "$own/db.schema.lock" shop/.cell
	shop_version "$early; $to_article; s/db::table/&(replicate = \"raft\")/"
	run -1 site_deploy --accept numbers
	[[ $output == *"post is local, not raft"* ]]
	run ! site_deploy --force
	is_called post article

	cp "$own/db.schema.lock" shop/.cell
	shop_version "$early; $to_article; s/table]] article/table, db::renamed(from = \"post\")]] article/"
	site_deploy
	is_called article post
	site_undo
	is_called post article
}

@test "an undo of a rename brings no expiry back unasked" {
	shop_begin 's/^.*db::encrypted.*/& bool has_until; [[db::expires]] cell_time until;/'
	site_add renamed 'table.post = article'
	shop_version "$to_article; s/^.*db::encrypted.*/& bool has_until; cell_time until;/"
	site_deploy --force
	run -1 site_undo
	[[ $output == *"brings back the expiry of shop/post"* ]]
}

# bats test_tags=engines
@test "a table that is no longer declared keeps its rows, and loses its rules until an undo" {
	expiring='s/uint64_t parent;/& bool has_until; [[db::expires]] cell_time until;/'
	shop_begin "$expiring"
	cell -q db put shop/comment id=2 parent=2
	shop_version '/]] comment/d'
	site_add unused 'table = comment'
	site_deploy
	until_so 60 cell -q db delete shop/post 1
	cell -q db put shop/comment id=1 parent=3 until=2001-01-01T00:00:00Z
	[ "$(site_rows shop/comment)" = 2 ]

	site_undo --accept expiry
	run ! cell db delete shop/post 2
	[ "$(site_rows shop/comment)" = 1 ]

	site_deploy
	cell app show site | grep 'shop/comment.* 1 row'
	[ "$database" != mongo ] || return 0
	cell app delete site table shop/comment
	run -3 cell db count shop/comment
	cell -q db delete shop/post 2
}

# bats test_tags=engines
@test "the new table of a version that fails keeps its rows, and blocks no delete" {
	shop_version '/]] comment/d'
	site_deploy
	cell -q call shop add >/dev/null
	# This start fails only where a post is.
	shop_version '$a [[cell::start]] int seed(struct cell_call *call) \
		{ return comment_put(call, &(struct comment){ .id = 1, .parent = 1 }) ? 0 : CELL_INTERNAL; }'
	run ! site_deploy
	[[ $output == *'if the new version has made tables or changed data, that stays' ]]
	cell app show site | grep 'shop/comment.* 1 row'
	until_so 60 cell -q db delete shop/post 1

	cell -q db delete shop/comment 1
	site_deploy
	run ! cell db put shop/comment id=2 parent=9999
}

@test "a removed cell is refused while its table would go on expiring, and the advice works" {
	site_cells shop till
	site_program till <<<'[[cell::handler]] int ping(struct cell_call *) { return 0; }'
	shop_begin 's/uint64_t parent;/& bool has_until; [[db::expires]] cell_time until;/'
	site_cells till
	run -1 site_deploy --check
	[[ $output == *'comment has 1 row, and its expiry'*'first deploy shop without that table'* ]]
	site_add unused 'cell = shop'
	run -1 site_deploy --check
	run -0 site_deploy --check --accept expiry
	[[ $output == *'warning: the table comment has 1 row, and its expiry'* ]]

	site_cells shop till
	shop_version '/]] comment/d'
	site_deploy
	site_cells till
	site_deploy
	cell -q db put shop/comment id=2 parent=1 until=2001-01-01T00:00:00Z
	[ "$(site_rows shop/comment)" = 2 ]
}

@test "a forget and a remove are refused while a table would go on expiring" {
	shop_begin 's/uint64_t parent;/& bool has_until; [[db::expires]] cell_time until;/'
	for verb in 'forget shop' 'app remove site'; do
		# shellcheck disable=SC2086 # words
		run -1 cell $verb
		[[ $output == *'expiry of shop/comment'*'first deploy shop without'*'add --accept expiry'* ]]
		cell -q call shop add
		# shellcheck disable=SC2086
		run -0 cell $verb --accept expiry
		[[ $output == *'warning: the expiry of shop/comment goes on'* ]]
		site_deploy
	done

	shop_version '/]] comment/d'
	site_deploy
	run -0 cell forget shop
	[[ $output != *expiry* ]]
	cell -q db put shop/comment id=2 parent=1 until=2001-01-01T00:00:00Z
	[ "$(site_rows shop/comment)" = 2 ]
}

@test "a shared table keeps its expiry, and an adopted one of PostgreSQL is not deleted" {
	psql -qc 'CREATE TABLE draft (id bigint PRIMARY KEY); INSERT INTO draft VALUES (1)'
	shop_begin '$a struct [[postgres::table]] draft { [[postgres::key]] int64_t id; }; \
		struct [[postgres::table(shared = "all")]] pass { \
		[[postgres::key]] int64_t id; [[postgres::expires]] cell_time until; };'
	shop_version '/]] comment/d'
	site_deploy
	until_so 60 cell -q db delete shop/post 1
	cell -q db put all/pass id=1 until=2001-01-01T00:00:00Z
	[ "$(site_rows all/pass)" = 0 ]
	run ! cell app delete site table shop/draft
	[[ $output == *"was adopted"* ]]
	[ "$(site_rows shop/draft)" = 1 ]
}

# bats test_tags=engines
@test "a table that no record has is listed, and a line ends its rules" {
	# A start by hand makes the table, as an earlier release of Cell did.
	shop_version
	run ! shop/build/shop
	shop_version '/]] comment/d'
	site_deploy
	cell -q call shop add >/dev/null
	cell -q db put shop/comment id=1 parent=1
	cell app show site | grep 'shop/comment.* 1 row'
	run ! cell db delete shop/post 1

	site_add unused 'table = comment'
	site_deploy
	until_so 60 cell -q db delete shop/post 1
	[ "$(site_rows shop/comment)" = 1 ]
}

@test "health tells of an unused table of PostgreSQL that a restart has left its rules" {
	shop_begin
	shop_version '/]] comment/d'
	mesh_begin 1 cell deploy --grant --wait 5s >/dev/null 2>&1
	until_so 60 eval 'cell rollout status shop --json | grep -qi watching'
	node_kill nucleus
	until_so 60 eval 'cell health 2>&1 | grep "unused table comment keeps" >"$own/health"'
	run ! cell db delete shop/post 1
	grep -q 'run: cell restart shop' "$own/health"
	cell restart shop
	until_so 60 cell -q db delete shop/post 1
	until_so 60 cell health
}

@test "a node that has missed a rename gives its old rows to the renamed table" {
	both='$a struct [[db::table]] post { [[db::key, db::serial]] uint64_t id; \
		[[db::index]] const char *title; [[db::encrypted]] const char *note; };'
	shop_begin
	cp shop/build/shop "$own/first"
	shop_version "$to_article"
	site_add renamed 'table.post = article'
	site_deploy
	shop_version "$to_article; $both"
	run -1 site_deploy
	[[ $output == *'post is a former name'*backup*'add --accept reused-name'* ]]
	site_deploy --accept reused-name
	# The new table keeps its name, also if the renamed one is gone.
	cell -q db put shop/post id=7 title=new note=new
	for table in comment article; do cell -q db drop --force "shop/$table"; done
	cell restart shop
	[ "$(site_rows shop/post) $(site_rows shop/article)" = "1 0" ]

	# The node gets back the tables that it had before the rename.
	for table in comment article post; do cell -q db drop --force "shop/$table"; done
	run ! "$own/first"
	cell -q db put shop/post id=1 title=old note=old
	cell restart shop
	[ "$(site_rows shop/post) $(site_rows shop/article)" = "0 1" ]
}

@test "a start by hand changes no shared table of a deployed cell, and no mode" {
	more='$a struct [[db::table(shared = "all")]] pass { [[db::key]] int64_t id; }; \
		struct [[db::table]] draft { [[db::key]] int64_t id; };'
	shop_begin "$more"
	cp -a shop/.cell "$own/lock"
	shop_version "${more/id;/id; [[db::default(1)]] int64_t n;}"
	run ! timeout 20 shop/build/shop
	[[ $output == *'shop is deployed, so only `cell deploy` changes its table pass'* ]]
	cp -a "$own/lock/." shop/.cell
	shop_version "${more/table]] draft/table(replicate = \"gossip\")]] draft}"
	run ! timeout 20 shop/build/shop
	[[ $output == *'shop is deployed, so only `cell deploy` changes its table draft'* ]]
}

# bats test_tags=engines
@test "a shared table is safe from other programs where its deployed cell has no instance" {
	pass="struct [[$ns::table(shared = \"all\")]] pass { [[$ns::key]] int64_t id; };"
	shop_begin "\$a $pass"
	cell -q db put all/pass id=1
	cell scale shop 0
	pass=${pass/id;/id; [[$ns::default(1)]] int64_t n;}
	site_cells shop till
	site_program till <<<"$pass [[cell::handler]] int ping(struct cell_call *) { return 0; }"
	shop_version "\$a $pass"
	run ! timeout 20 till/build/till
	[[ $output == *'shop is deployed, so only `cell deploy` changes its table pass'* ]]
	run ! cell run ./till
	[[ $output == *'shop is deployed, so only `cell deploy` changes its table pass'* ]]
	touch till/till.c
	run ! cell build -C till
	[[ $output == *'changes its table pass; build this program on a node outside'* ]]
	[ "$(cell db get all/pass 1 --json | jq 'has("n")')" = false ]

	# Once shop has the change, only the earlier source is refused.
	cell deploy --grant ./shop --instances 1 --accept no-app
	cell -q build -C till
	sed -i 's/ \[\[[a-z]*::default.* n;//' till/till.c
	run ! cell build -C till
	[[ $output == *'changes its table pass; build this program on a node outside'* ]]
	[ "$(cell db get all/pass 1 --json | jq -r .n)" = 1 ]
}

@test "one of three servers, which is cut off, migrates no table for an aborted rollout" {
	shop_version
	site_deploy --node "${name[3]}"
	mesh_on 3 cell -q call shop add
	# This version waits before it declares its tables.
	shop_version 's/^.*db::encrypted.*/& [[db::default(1)]] int64_t stars;/; 1i #include <unistd.h>
		$a [[gnu::constructor]] static void await(void) { while (!access("/state/slow", F_OK)) usleep(20000); }'
	touch "${home[3]}/state/shop/slow"
	mesh_begin 1 cell deploy --grant >/dev/null 2>&1
	until_so 60 eval 'mesh_on 3 cell ps | grep -q "shop *starting"'
	mesh_unplug 3
	mesh_begin 1 cell rollout abort shop >/dev/null 2>&1
	until_so 60 eval 'cell rollout status shop --json | jq -e ".rollout.phase != \"starting\"" >/dev/null'
	rm "${home[3]}/state/shop/slow"
	has_stars() { mesh_on 3 cell db get shop/post 1 --json | grep -q stars; }
	until_so 60 eval 'has_stars || mesh_on 3 cell logs shop | grep -q "table post stays as it is"'
	run ! has_stars
}

@test "a shared table is renamed only by its attribute" {
	pass='$a struct [[db::table(shared = "all")]] pass { [[db::key]] int64_t id; };'
	shop_begin "$pass"
	cell -q db put all/pass id=1
	site_add renamed 'table.pass = ticket'
	shop_version "${pass/pass/ticket}"
	run -1 site_deploy --check
	[[ $output == *'give its struct [[db::renamed(from = "pass")]]'* ]]
	shop_version "${pass/]] pass/, db::renamed(from = \"pass\")]] ticket}"
	site_deploy
	[ "$(site_rows all/ticket)" = 1 ]
}

# Both happen under load.
rename_and_undo() {
	shop_version "$to_article"
	site_add renamed 'table.post = article'
	calls_begin
	site_deploy
	calls_end
	until_so 60 is_called article post
	calls_begin
	site_undo
	calls_end
	until_so 60 is_called post article
}

@test "a sharded table is renamed, too" {
	cell -q db shards 2
	mode_edit='s/db::table/&(replicate = "sharded", key = id)/; s/\[\[db::ref([^)]*)]]//'
	shop_begin
	rename_and_undo
}

@test "three servers rename a raft table" {
	mode_edit='s/db::table/&(replicate = "raft")/'
	shop_begin '' --instances 3
	rename_and_undo
	is_referred post
}

@test "three servers rename their copies of a gossip table only by its attribute" {
	mode_edit='s/db::table/&(replicate = "gossip")/; s/\[\[db::ref([^)]*)]]//; s/, db::serial//
		s/in->id/cell_now_ns()/; 1i #include <cell/extend.h>'
	shop_begin '' --instances 2
	shop_version "$to_article"
	site_add renamed 'table.post = article'
	run -1 site_deploy --check
	[[ $output == *'give its struct [[db::renamed(from = "post")]]'* ]]

	shop_version "$to_article; s/]] article {/, db::renamed(from = \"post\")&/"
	calls_begin
	site_deploy
	site_undo
	calls_end
	until_so 60 is_called article post
}

@test "an undo past an enumerator is refused on those of three servers that cannot see the rows" {
	kind_write() {
		site_program shop <<-C
			enum kind { $1 };
			struct [[db::table]] item { [[db::key]] int64_t id; enum kind kind; };
			[[cell::handler]] static int ping(struct cell_call *) { return 0; }
		C
		site_build
		site_deploy -q
	}
	kind_write PLAIN
	kind_write 'PLAIN, GIFT'
	run -1 mesh_on 2 site_undo
	[[ $output == *'this version lacks GIFT of item.kind, and the rows could not be searched'* ]]
	site_undo
}

@test "an undo past a widened number names the one of three servers that can see the rows" {
	qty_write() {
		site_program shop <<-C
			struct [[db::table]] item { [[db::key]] int64_t id; $1 qty; };
			[[cell::handler]] static int ping(struct cell_call *) { return 0; }
		C
		site_build
		site_deploy -q
	}
	qty_write int32_t
	qty_write int64_t
	cell -q db put shop/item id=1 qty=5000000000
	run -1 mesh_on 2 site_undo
	[[ $output == *'lacks the 64 bits of item.qty'*'run this command on node1'* ]]
	[[ $output != *'fails to start'* ]]
	run -1 site_undo
	[[ $output == *"cannot read 1 row of item, since 'qty' needs 64 bits"* ]]
	run -0 mesh_on 2 site_undo --accept old-version
	[[ $output == *'warning: this version fails on rows'* && $output != *'a rollback keeps'* ]]
}

@test "one of three servers checks the rows in PostgreSQL for all" {
	for i in 2 3; do
		mkdir -p "${home[i]}/state/postgres/s"
		cp "$PG_STATE/postgres.conf" "${home[i]}/state/postgres"
		ln "$PG_SOCKET/.s.PGSQL.5432" "${home[i]}/state/postgres/s"
		mesh_on "$i" cell -q run postgres
	done
	site_program shop <<-'C'
		struct [[postgres::table]] item { [[postgres::key]] int64_t id; };
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
	C
	cell -q build --fix -- -s
	site_deploy -q --instances 3
	sed -i 's/int64_t id;/& [[postgres::default(4)]] int64_t stock;/' shop/shop.c
	cell -q build --fix -- -s
	run -0 site_deploy --check
	[[ $output != *'were not checked'* ]]
}
