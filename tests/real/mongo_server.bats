#!/usr/bin/env bats
# Servers that the cell mongo cannot use as they are, and its advice.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mongo"
load "$CELL_TOP/tests/lib/until"

setup() {
	compile_setup
	node_start
	project_enter "$dir/clinic" clinic
}

teardown() {
	mongo_stop
	node_stop
}

says() { [[ $(cell mongo --json | jq -r .trouble) == *"$1"* ]]; }
health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }

@test "the advice leads from a plain server to one that works" {
	mongo_prepare "$BATS_TEST_TMPDIR/mongo" 1
	mongo_run 1 --quiet
	mongo_use
	until_so 60 says 'restart mongod with `--replSet rs0`'
	echo "uri = mongodb://$mongo_hosts/shop" >"$CELL_STATEDIR/mongo.shipped/mongo.conf"
	until_so 60 health_says 'restart mongod with `--replSet rs0`'
	mongo_kill 1
	until_so 60 says 'no primary in reach'
	mongo_run 1 --replSet rs0
	until_so 60 says 'has no members yet'
	# mongosh sends this for rs.initiate().
	/usr/bin/python3 -c "import pymongo
pymongo.MongoClient('$mongo_hosts', directConnection=True).admin.command('replSetInitiate')"
	until_so 60 cell health
	compile_once "$BATS_TEST_DIRNAME/mongo/clinic.c"
	./clinic put 1
}

@test "a user with the role readWrite logs in by a secret, and ends a dead cell's transaction" {
	local uri
	mongo_start "$BATS_TEST_TMPDIR/mongo"
	mongo_py "db.command('createUser', 'shop', pwd='p@ss:word', roles=['readWrite'])"
	mongo_kill 1
	(umask 077 && echo membersKey >key)
	mongo_run 1 --replSet cell --keyFile "$PWD/key" --setParameter transactionLifetimeLimitSeconds=3600
	mongo_await
	mongo_hosts=shop@$mongo_hosts mongo_use cell 'password-secret = db-password'
	printf wrong | cell secret set db-password --cell mongo
	until_so 60 says 'cannot log in'
	printf p@ss:word | cell secret set db-password --cell mongo
	mongo_connect
	compile_once "$BATS_TEST_DIRNAME/mongo/clinic.c"
	./clinic put 1

	uri=$(mongo_uri)
	/usr/bin/python3 -c "import os, pymongo
client = pymongo.MongoClient('$uri', username='shop', password='p@ss:word', appname='cell cell')
session = client.start_session()
session.start_transaction()
client.cell['cell-head'].update_one({}, {'\$inc': {'at': 1}}, session=session)
os._exit(0)"
	./clinic visit 1
	until_so 60 grep -q orphan_ended "$CELL_RUNDIR/log/mongo.log"
}
