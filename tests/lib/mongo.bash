# A MongoDB replica set on loopback, for the cell mongo:
#
#	load "$CELL_TOP/tests/lib/mongo"
#	mongo_start FOLDER [MEMBERS]   # one member by default; sets $mongo_home and $mongo_hosts
#	mongo_use [DATABASE]           # the node of $CELL_STATEDIR keeps its tables there
#	n=$(mongo_primary); mongo_kill "$n"; mongo_run "$n"; mongo_await
#	mongo_stop
#
# It needs mongod in PATH, Debian's pymongo, and until_so.

# mongo_prepare FOLDER MEMBERS: choose their ports
mongo_prepare() {
	command -v mongod >/dev/null || { echo 'no mongod in PATH; make check-mongo gets one' >&2; return 1; }
	export mongo_home=$1 mongo_hosts mongo_database=cell
	mongo_hosts=$(python3 -c 'import socket, sys
held = [socket.create_server(("127.0.0.1", 0)) for _ in range(int(sys.argv[1]))]
print(",".join("%s:%d" % one.getsockname() for one in held))' "$2")
}

# mongo_host N: the address of member N, from 1
mongo_host() { cut -d, -f"$1" <<<"$mongo_hosts"; }

# The last thread closes the port, and the first may be a zombie before that.
mongo_is_gone() { [[ $(ps -L -o s= -p "$(<"$mongo_home/$1/pid")") =~ ^Z?$ ]]; }
mongo_listens() { : 2>/dev/null <>"/dev/tcp/$(mongo_host "$1" | tr : /)"; }
mongo_is_settled() { mongo_listens "$1" || mongo_is_gone "$1"; }

# mongo_run N [OPTION...]: start member N, also after it has ended. Options replace --replSet.
mongo_run() {
	local n=$1 home=$mongo_home/$1
	shift
	[ $# -gt 0 ] || set -- --replSet cell --oplogSize 200
	mkdir -p "$home/data"
	mongod --dbpath "$home/data" --bind_ip 127.0.0.1 --port "$(mongo_host "$n" | cut -d: -f2)" \
		--nounixsocket --wiredTigerCacheSizeGB 0.25 --setParameter enableTestCommands=1 \
		--setParameter diagnosticDataCollectionEnabled=false "$@" >>"$home/log" 2>&1 3>&- &
	echo $! >"$home/pid"
	disown
	until_so 300 mongo_is_settled "$n"
	mongo_listens "$n" || { tail -n 20 "$home/log"; return 1; }
}

# mongo_start FOLDER [MEMBERS]
mongo_start() {
	local n
	mongo_prepare "$1" "${2:-1}" || return
	for n in $(seq "${2:-1}"); do
		mongo_run "$n" || return
	done
	/usr/bin/python3 -c 'import pymongo, sys
hosts = sys.argv[1].split(",")
pymongo.MongoClient(hosts[0], directConnection=True).admin.command("replSetInitiate", {
    "_id": "cell", "members": [{"_id": i, "host": host} for i, host in enumerate(hosts)],
    "settings": {"electionTimeoutMillis": 2000, "heartbeatIntervalMillis": 500}})' "$mongo_hosts" || return
	mongo_await
}

# mongo_uri: the connection string of $mongo_database
mongo_uri() { echo "mongodb://$mongo_hosts/$mongo_database?replicaSet=cell"; }

# mongo_py CODE: run Python, with pymongo's `client`, its database `db`, and the names of bson
mongo_py() {
	/usr/bin/python3 -c "import pymongo, sys
from bson import *
client = pymongo.MongoClient(sys.argv[1], w='majority', serverSelectionTimeoutMS=120000)
db = client.get_database()
$1" "$(mongo_uri)"
}

# mongo_primary: the number of the primary; it waits for one
mongo_primary() { mongo_py "print('$mongo_hosts'.split(',').index(db.command('hello')['me']) + 1)"; }
mongo_await() { until_so 120 mongo_primary >/dev/null; }

# mongo_kill N: kill -9, and wait until it has ended
mongo_kill() {
	kill -9 "$(<"$mongo_home/$1/pid")" 2>/dev/null || true
	until_so 60 mongo_is_gone "$1"
	rm "$mongo_home/$1/pid"
}

mongo_stop() {
	local file
	[ -n "${mongo_home:-}" ] || return 0
	for file in "$mongo_home"/*/pid; do
		[ ! -e "$file" ] || mongo_kill "$(basename "${file%/pid}")"
	done
}

# mongo_connect: wait until the cell has reached the server. The compiler would wait only 2 s.
mongo_connect() { until_so 60 mongo_is_connected; }
mongo_is_connected() { [ "$(cell mongo --json | jq .trouble)" = '""' ]; }

# mongo_use [DATABASE [CONF-LINE...]]: tests can share a server, each with its own database
mongo_use() {
	mongo_database=${1:-$mongo_database}
	mkdir -p "$CELL_STATEDIR/mongo.shipped"
	printf '%s\n' "uri = $(mongo_uri)" "${@:2}" >"$CELL_STATEDIR/mongo.shipped/mongo.conf"
}
