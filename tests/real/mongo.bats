#!/usr/bin/env bats
# The cell mongo on a real replica set, beside pymongo.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mongo"
load "$CELL_TOP/tests/lib/until"

setup_file() { mongo_start "$BATS_FILE_TMPDIR/mongo"; }
teardown_file() { mongo_stop; }

setup() {
	compile_setup
	node_start
	mongo_use "test$BATS_TEST_NUMBER"
	mongo_connect
	project_enter "$dir/clinic" clinic
}

teardown() { node_stop; }

clinic_build() { compile_once "$BATS_TEST_DIRNAME/mongo/clinic.c"; }

# build DECLARATIONS [STATEMENTS]: the program ./one
build() {
	cat >one.c <<-C
		#include <cell/cell.h>
		#include <stdio.h>
		$1
		int main(void) { struct cell_call *call = cell_open("clinic"); int err = 0; ${2:-} return cell_exit(call, err); }
	C
	cellc --start $flags -o one one.c $libs
}

n_indexes() { mongo_py "print(len(db.note.index_information()))"; }

# index_builds_hang alwaysOn|off
index_builds_hang() { mongo_py "client.admin.command('configureFailPoint', 'hangAfterStartingIndexBuild', mode='$1')"; }

# build_killed DECLARATIONS: the server still builds its index of note, since two minutes ago
build_killed() {
	local builder
	index_builds_hang alwaysOn
	build "$1" 3>&- &
	builder=$!
	until_so 60 prints 2 n_indexes
	kill $(pgrep -P "$builder") || true
	node_kill mongo
	wait "$builder" || true
	mongo_py "db['cell-tables'].update_many({'name': 'note'}, {'\$inc': {'migrating': -120000}})
db['cell-claims'].replace_one({'_id': 'note', 'since': {'\$gt': 0}}, $(<"$CELL_TOP/tests/formats/mongo-claim-1.json"))
db['cell-head'].update_one({}, {'\$inc': {'generation': 2}})"
	until_so 60 sh -c 'cell mongo --json | grep -q clinic'
}

@test "pymongo reads our documents, we read its, and unknown fields survive an update" {
	clinic_build
	./clinic put 18446744073709551615
	mongo_py "assert db.doctor.find_one() == {'_id': Decimal128('18446744073709551615'), 'name': 'Ada',
	    'visits': 0, 'address': {'city': 'Rome', 'floor': 0}, 'tags': ['eyes', 'ears']}, db.doctor.find_one()"
	mongo_py "db.doctor.insert_one({'_id': 2, 'hobby': ['chess'], 'name': 'Bob', 'visits': 4.0,
	    'address': {'zip': Regex('^0'), 'city': 'Oslo'}})"
	[ "$(./clinic visit 2)" = 'Bob Oslo 0 5' ]
	mongo_py "assert db.doctor.find_one(2) == {'_id': 2, 'hobby': ['chess'], 'name': 'Bob', 'visits': 5,
	    'address': {'zip': Regex('^0'), 'city': 'Oslo', 'floor': 1}}, db.doctor.find_one(2)"
	cell mongo --json | jq -e '.tables | any(.place == "doctor")'
}

@test "a document of the wrong type names its field" {
	clinic_build
	./clinic put 1
	mongo_py "db.doctor.insert_many([{'_id': 2, 'name': 'B', 'visits': 'many'}, {'_id': 3, 'name': 'C'},
	    {'_id': 4, 'name': 'D', 'visits': 0, 'address': {'floor': 'top'}}])"
	run -1 ./clinic visit 2
	[[ $output == *'{ "_id" : 2 } of doctor'*"field 'visits' has a string"* ]]
	run -1 ./clinic put 3
	[[ $output == *"field 'visits' is missing"* ]]
	run -1 ./clinic visit 4
	[[ $output == *address.floor* ]]
	./clinic visit 1
}

@test "an outside write conflicts with a transaction that read the document" {
	clinic_build
	./clinic put 1
	declare -f mongo_py mongo_uri >outside.sh
	cat >>outside.sh <<-'SH'
		mongo_py "db.doctor.update_one({'_id': 1}, {'\$set': {'visits': 7}})"
	SH
	[ "$(./clinic copy 1 'bash outside.sh' | xargs)" = 'read 0 read 7' ]
	[ "$(mongo_py "print(db.doctor.find_one(99)['visits'])")" = 7 ]
}

@test "a refused commit does not harm the others of its batch" {
	clinic_build
	# They also create the tables at once.
	mongo_py "client.drop_database(db)"
	seq 12 | xargs -P 12 -n 1 ./clinic hire
	[ "$(mongo_py "print(db.doctor.count_documents({}), db['cell-changes'].count_documents({}))")" = '120 120' ]
}

@test "a commit whose outcome is not known takes effect once" {
	clinic_build
	./clinic put 1
	for fault in "'closeConnection': True" "'writeConcernError': {'code': 64, 'errmsg': 'late'}"; do
		mongo_py "client.admin.command('configureFailPoint', 'failCommand', mode={'times': 2},
		    data={'failCommands': ['commitTransaction'], $fault})"
		./clinic visit 1
	done
	[ "$(mongo_py "print(db.doctor.find_one(1)['visits'])")" = 2 ]
}

@test "the page's example adopts a collection, and a later member finds its values" {
	local user
	user=$(sed -n '/^struct.*"users"/,/^};/p' "$CELL_TOP/man/mongo-macros.7")
	mongo_py "import datetime
db.users.create_index('email', unique=True)
db.users.insert_many([{'_id': ObjectId('ab' * 12), 'email': 'a@example.org', 'score': 5,
    'createdAt': datetime.datetime(1970, 1, 1, 0, 0, 1)},
    {'email': 'b@example.org', 'age': None, 'createdAt': datetime.datetime(2030, 1, 1)}])"
	run -1 build "${user/bool has_age;/}"
	[[ $output == *"cannot adopt"*"field 'age' is missing"* ]]
	build "$user" 'struct user u; err = user_get(call, "abababababababababababab", &u);
		if (!err) printf("%s %d", u.email, (int)u.created);'
	[ "$(./one)" = 'a@example.org 1000000' ]
	build "${user/int32_t age;/int32_t age; [[mongo::default(1)]] int32_t score;}"
	[ "$(mongo_py "print([u['score'] for u in db.users.find()], 'email_1' in db.users.index_information())")" = '[5, 1] True' ]
}

@test "a migration renames fields and indexes, or changes nothing" {
	local key='[[mongo::key]] uint64_t id;'
	state() { mongo_py "print(db.note.find_one(1), sorted(i['key'].keys()[0] for i in db.note.list_indexes()))"; }

	build "struct [[mongo::collection]] note { $key [[mongo::unique]] const char *text; };"
	mongo_py "db.note.insert_many([{'_id': 1, 'text': 'a'}, {'_id': 2, 'text': 'b', 'title': 'theirs'}])"
	run -1 build "struct [[mongo::collection]] note { $key [[mongo::unique, mongo::renamed(from = \"text\")]] const char *title; };"
	[[ $output == *"has the field 'title' already"* ]]
	[ "$(state)" = "{'_id': 1, 'text': 'a'} ['_id', 'text']" ]
	build "struct [[mongo::collection, mongo::renamed(from = \"note\")]] memo {
		$key [[mongo::unique, mongo::renamed(from = \"text\")]] const char *body; };" \
		'err = memo_put(call, &(struct memo){ .id = 3, .body = "a" });'
	[ "$(state)" = "{'_id': 1, 'body': 'a'} ['_id', 'body']" ]
	run ! ./one
	[[ $output == *'another memo has body'* ]]
}

@test "health reports missing settings once a program needs them" {
	clinic_build
	rm "$CELL_STATEDIR/mongo.shipped/mongo.conf"
	cell -q retire mongo
	until_so 60 sh -c 'cell mongo | grep -q "no MongoDB is set"'
	cell health
	run ! ./clinic put 1
	until_so 60 sh -c 'cell health 2>&1 | grep -q "no MongoDB is set"'
}

@test "health reports a killed migration, and the next build removes its index" {
	local note='struct [[mongo::collection]] note { [[mongo::key]] uint64_t id; const char *text; };' builder

	build "$note" 'for (uint64_t id = 1; !err && id < 3; id++) err = note_put(call, &(struct note){ id, "same" });'
	mv one old
	# A migration reads the documents twice: before it builds the index, and after.
	mongo_py "client.admin.command('configureFailPoint', 'failCommand', mode={'skip': 1},
	    data={'failCommands': ['find'], 'namespace': db.note.full_name, 'blockConnection': True, 'blockTimeMS': 10000})"
	build "${note/const/[[mongo::unique]] const}" 3>&- &
	builder=$!
	until_so 60 prints 2 n_indexes
	kill $(pgrep -P "$builder")
	node_kill mongo
	wait "$builder" || true
	mongo_py "client.admin.command('configureFailPoint', 'failCommand', mode='off')
assert db['cell-tables'].update_one({'migrating': {'\$gt': 0}}, {'\$inc': {'migrating': -120000}}).matched_count"
	until_so 60 cell -q run mongo
	cell -q retire mongo
	until_so 60 cell -q run mongo
	until_so 60 sh -c 'cell health 2>&1 | grep -q "clinic/note has not finished"'
	run ! ./old
	build "$note"
	./old
	until_so 60 cell health mongo
}

@test "health reports a killed adoption until its index is dropped, or a build finishes it" {
	local note='struct [[mongo::collection]] note { [[mongo::key]] uint64_t id; [[mongo::unique]] const char *text; };'

	build 'struct [[mongo::collection]] other { [[mongo::key]] uint64_t id; };'
	mongo_py "db.note.insert_one({'_id': 1, 'text': 'a'})"
	for remedy in drop build; do
		build_killed "$note"
		index_builds_hang off
		until_so 30 sh -c 'cell health 2>&1 | grep -q "adoption of collection note has not finished"'
		case $remedy in
		drop) mongo_py 'db.note.drop_indexes()' ;;
		build) build "$note" ;;
		esac
		until_so 60 cell health mongo
	done
}

@test "an older program leaves an index alone that the server still builds" {
	local note='struct [[mongo::collection]] note { [[mongo::key]] uint64_t id; const char *text; };'

	build "$note"
	mongo_py "db.note.insert_one({'_id': 1, 'text': 'a'})"
	build_killed "${note/const/[[mongo::unique]] const}"
	run build "$note"
	index_builds_hang off
	[ "$status $(n_indexes)" = '0 2' ]
	build "${note/const/[[mongo::unique]] const}"
	until_so 60 cell health mongo
}

@test "adopted documents keep their numbers, and all that their lists have" {
	local cart='struct item { int32_t n; cell_time at; };
		struct [[mongo::collection]] cart { [[mongo::key, mongo::serial]] uint64_t id; float weight;
		size_t n_items; const struct item *items; };'
	local start="from datetime import datetime
one = {'_id': 1, 'weight': 0.123456789012, 'items': [{'n': 1, 'at': datetime(1970, 1, 1), 'color': 'red', '_id': ObjectId('ab' * 12)}]}"

	mongo_py "$start; db.cart.insert_many([one, {**one, '_id': 2}])"
	build "$cart" 'struct cart c = { 0 }; err = cart_delete(call, 2) ?: cart_insert(call, &c) ?: cart_get(call, 1, &c);
		c.items = &(struct item){ .n = 2, .at = 1000000 }; if (!err) err = cart_update(call, &c);'
	run ! ./one
	[[ $output == *"which item keeps 'color'"* ]]
	cart=${cart/int32_t n;/'[[mongo::renamed(from = "n")]] int32_t count; const char *color;'}
	build "${cart/const struct item/'[[mongo::field("lines")]] const struct item'}"
	mongo_py "$start
one['lines'] = one.pop('items')
one['lines'][0].update(count=one['lines'][0].pop('n'))
assert db.cart.find_one(1) == one and db.cart.distinct('_id') == [1, 3], list(db.cart.find())"
}

@test "an older program keeps the nested members of a newer one" {
	cart() { echo "struct item { int32_t n; $1 }; struct [[mongo::table]] cart { [[mongo::key]] int32_t id; int32_t v; size_t n_items; const struct item *items; };"; }
	build "$(cart '')" 'struct cart c; err = cart_get(call, 1, &c); if (err) return 1;
		struct item item = c.items[0]; c.items = &item; c.v++; item.n += getchar() == 110; err = cart_put(call, &c);'
	mv one old
	build "$(cart 'const char *color;')"
	cell db put cart id=1 v=0 'items=[{"n": 1}]'
	./old <<<n
	cell db put cart id=1 'items=[{"n": 2, "color": "red"}]'
	./old <<<v
	run ! ./old <<<n
	[[ $output == *'would lose members that this program was built without'* ]]
	[ "$(mongo_py "print(db.cart.find_one())")" = "{'_id': 1, 'v': 2, 'items': [{'n': 2, 'color': 'red'}]}" ]
}

@test "what MongoDB cannot promise does not compile" {
	run -1 build 'struct [[mongo::collection(replicate = "raft")]] a { [[mongo::key]] uint64_t id; };'
	[[ $output == *'one replica set'* ]]
	run -1 build '[[mongo::query("SELECT 1")]] int one(struct cell_call *call, int64_t *ret);'
	[[ $output == *query* ]]
	run -1 build 'struct [[mongo::collection]] a { [[mongo::key, mongo::object_id]] uint64_t id; };'
	[[ $output == *"'id' must be a const char *"* ]]
	run -1 build 'struct [[mongo::collection]] a { [[mongo::key]] uint64_t id; [[mongo::field("_id")]] int32_t b; };'
	[[ $output == *"'id' has the field '_id' already"* ]]
}

@test "the bank example passes with mongo:: for db::" {
	compile_by_make
	cp -r "$CELL_TOP/cells/examples/bank" "$dir/bank"
	cd "$dir/bank"
	sed -i 's/db::/mongo::/g; s/celldb/mongo/g' bank.c bank.cell .cell/project
	CELL_MONGO_URI=$(mongo_uri) DEPOSITS=25 cell test
	[ "$(mongo_py "print(db.account.find_one(1)['balance'])")" = 401 ]
}

@test "the attributes build alone in a file" {
	cp "$CELL_TOP/tests/integration/cellc/enough/mongo.c" .
	cellc --start $flags -c mongo.c
}

@test "a field is not renamed while the owner's index, validator or view names it" {
	user() { build "struct [[mongo::table]] user { [[mongo::key]] int32_t id; $1 const char *$2; };"; }
	renamed='[[mongo::renamed(from = "email")]]'
	mongo_py "db.user.insert_one({'_id': 1, 'email': 'a'}); db.user.create_index('email', name='own', unique=True, sparse=True)"
	user '' email
	run ! user "$renamed" mail
	[[ $output == *"the index 'own' uses the field 'email'"* ]]
	mongo_py "db.user.drop_index('own'); db.command('collMod', 'user', validator={'\$jsonSchema': {'properties': {'email': {'maxLength': 9}}}})"
	run ! user "$renamed" mail
	[[ $output == *"the validator 'user' uses"* ]]
	mongo_py "db.command('collMod', 'user', validator={}); db.command('create', 'all', viewOn='user', pipeline=[{'\$project': {'to': '\$email'}}])"
	run ! user "$renamed" mail
	[[ $output == *"the view 'all' uses"*'add mongo::field("email")'* ]]
	user "$renamed"' [[mongo::field("email")]]' mail
	[ "$(mongo_py "print(db.all.find_one()['to'])")" = a ]
	mongo_py "db.all.drop()"
	user "$renamed" mail
	[ "$(mongo_py "print(db.user.find_one()['mail'])")" = a ]
}

@test "a nested member is not renamed under an index, nor a field under a view on a view" {
	user() { build "struct home { $1; }; struct [[mongo::table]] user { [[mongo::key]] int32_t id; struct home home; $2; };"; }
	town='[[mongo::renamed(from = "city")]] const char *town'
	mail='[[mongo::renamed(from = "email")]] const char *mail'
	mongo_py "db.user.insert_one({'_id': 1, 'email': 'a', 'home': {'city': 'Rome'}}); db.user.create_index('home.city', name='own')
db.command('create', 'middle', viewOn='user', pipeline=[]); db.command('create', 'lower', viewOn='middle', pipeline=[])
db.command('create', 'all', viewOn='lower', pipeline=[{'\$project': {'to': '\$email'}}])"
	user 'const char *city' 'const char *email'
	run ! user "$town" 'const char *email'
	[[ $output == *"the index 'own' uses 'city' within the field 'home'"* ]]
	run ! user 'const char *city' "$mail"
	[[ $output == *"the view 'all' uses the field 'email'"* ]]
	mongo_py "db.user.drop_index('own'); db.user.create_index('city'); db.all.drop()"
	user "$town" "$mail"
}

@test "a field or a nested member is not dropped while a view uses it" {
	user() { build "struct ${3:-} home { int32_t zip; $1 }; struct [[mongo::table]] ${4:-} user { [[mongo::key]] int32_t id; struct home home; $2 };"; }
	mongo_py "db.user.insert_one({'_id': 1, 'email': 'a', 'home': {'zip': 1, 'city': 'Rome'}}); db.user.create_index('email')
db.command('create', 'all', viewOn='user', pipeline=[{'\$project': {'to': '\$email', 'in': '\$home.city'}}])"
	user 'const char *city;' 'const char *email;'
	run ! user 'const char *city;' '' '' '[[mongo::dropped("email")]]'
	[[ $output == *"the view 'all' uses 'email' of user, which this change drops"* ]]
	run ! user '' 'const char *email;' '[[mongo::dropped("city")]]'
	[[ $output == *"the view 'all' uses 'city' of user"* ]]
	mongo_py "db.all.drop()"
	user '' '' '[[mongo::dropped("city")]]' '[[mongo::dropped("email")]]'
}

@test "a float reads the nearest number, writes none back rounded, and health warns" {
	# spot TYPE STATEMENTS
	spot() {
		build "struct box { $1 side; int32_t n; }; struct [[mongo::table]] spot { [[mongo::key]] int32_t id; int32_t n;
			[[mongo::default(1.0)]] $1 x; size_t n_xs; const $1 *xs; size_t n_boxes; const struct box *boxes; };" \
			"struct spot row; struct box two[2]; err = spot_get(call, 1, &row); if (err) return 1;
			two[0] = row.boxes[0]; two[1] = row.boxes[1]; row.boxes = two; row.n++; $2 err = spot_put(call, &row);"
	}
	stored() { mongo_py "d = db.spot.find_one(); print(d['n'], d['x'], *d['xs'], *[b['side'] for b in d['boxes']])"; }
	mongo_py "db.spot.insert_one({'_id': 1, 'n': 0, 'x': 1.000000001, 'xs': [0.1, 2.0],
    'boxes': [{'side': 52.520008123, 'n': 1}, {'side': 2.0, 'n': 1}]})"
	spot float 'two[0].n++;'
	./one
	spot float 'row.n_xs--;'
	run ! ./one
	[[ $output == *"the write would round a stored number in 'xs'"* ]]
	spot float 'two[0].n++; two[1].n++;'
	run ! ./one
	[[ $output == *'change one item of a list'* ]]
	[ "$(stored)" = '1 1.000000001 0.1 2.0 52.520008123 2.0' ]
	run -0 cell health
	[[ $output == *"column 'boxes' of table clinic/spot; make it a double"* ]]
	spot double 'row.n_xs--;'
	./one
	[ "$(stored)" = '2 1.000000001 0.1 52.520008123 2.0' ]
	run -0 cell health
	[[ $output != *'a double'* ]]
}
