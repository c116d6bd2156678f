# One engine for a story with the tag `engines`. FILE@ENGINE chooses it; the default is celldb.
#
#	load "$CELL_TOP/tests/lib/engine"
#	setup() { node_start; engine_start; }
#	teardown() { engine_stop; node_stop; }
#	sed "$to_engine" program.c
#
# $database is its cell, and $ns its namespace. An engine with a server needs lines below.
# shellcheck disable=SC2034,SC2154 # stories use them; node_start sets $dir

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/mongo"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

engine_fact() { sed -n "s/^$1 = //p" "$CELL_TOP/cells/$database/$database.facts"; }
engine_has() { [[ " $(engine_fact features) " == *" $1 "* ]]; }
engine_has_queries() { [ "$database" != mongo ]; }
engine_has_server() { engine_has same-rows; }

# engine_choose NAME
engine_choose() {
	database=$1
	ns=$(engine_fact namespace)
	to_engine="s/\\<db::/$ns::/g"
}
engine=${TEST_VARIANT:-celldb}
engine_choose "$engine"

# engine_is_there NAME: whether a benchmark can run it; if not, it says why
engine_is_there() {
	if [ ! -x "$CELL_BUILD/cells/$1/$1" ]; then
		echo "$1: this build lacks that cell"
	elif [ "$1" = postgres ] && ! has_postgres; then
		echo "$1: install postgresql"
	elif [ "$1" = mongo ] && ! command -v mongod >/dev/null; then
		echo "$1: no mongod in PATH; make check-mongo gets one"
	else
		return 0
	fi
	return 1
}

# engine_start: its server, and its cell. $MEMBERS is the size of a replica set.
engine_start() {
	case $database in
	postgres) postgres_start ;;
	mongo)
		mongo_start "$dir/mongod" "${MEMBERS:-1}"
		mongo_use cell
		;;
	esac
	cell -q run "$database"
	[ "$database" != mongo ] || mongo_connect
}

engine_stop() {
	postgres_stop
	mongo_stop
}

# engine_crash_server: kill -9 of the server that takes the writes, and its next start
engine_crash_server() {
	local member
	case $database in
	postgres)
		pg_kill KILL
		pg_server
		;;
	mongo)
		member=$(mongo_primary)
		mongo_kill "$member"
		mongo_run "$member"
		;;
	esac
}

# engine_crash_cell: the same for its cell, without the pause of the node
engine_crash_cell() {
	local pid
	pid=$(node_pids "$database")
	kill -9 "$pid"
	until_so 60 engine_replace "$pid"
}
engine_replace() { cell -q run "$database" 2>/dev/null && [ "$(node_pids "$database")" != "$1" ]; }
