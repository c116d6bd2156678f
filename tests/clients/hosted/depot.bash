# The cell of ../proto/depot.proto, in the folder $dir/depot.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/consensus"

export CELL_TELEMETRY_HTTP=off

# depot_write LANGUAGE [ARGUMENT]: its program and its manifest
depot_write() {
	local file files program
	case $1 in
	go | rust) files=depot program=depot ;;
	java) files='quick.args classes' program='java @quick.args -cp classes:/usr/share/java/protobuf.jar Depot' ;;
	python) files=app program='/usr/bin/python3 app/depot_server.py' ;;
	typescript)
		files='package.json dist runtime node_modules/cell-runtime node_modules/@bufbuild'
		program='node dist/depot.js'
		;;
	esac
	mkdir -p "$dir/depot"
	for file in $files; do
		[ -e "$dir/depot/$file" ] ||
			(cd "$CELL_BUILD/tests/clients/$1" && cp -Rp --parents "$file" "$dir/depot")
	done
	cat >"$dir/depot/depot.cell" <<-END
		[cell]
		language = $1
		exec = $program ${2:-}
		ready-timeout = 60s
		[sandbox]
		files = ${files%%/*}
		env = LEASE=${LEASE:-60}
		env = BUCKET=${BUCKET:-}
		[uses]
		celldb = app macro
		postgres = app macro
		sqlite = app macro
		blob = app macro
		coord = app
		depot = app
		stream = app
		jobs = app
		mail = app
		telemetry = app
	END
}

depot_run() {
	depot_write "$@"
	cell -q run "$dir/depot"
}

# depot_change SED-SCRIPT: the depot in Python, with that change to its schema
depot_change() {
	depot_write python
	sed "$1" "$CELL_TOP/tests/clients/proto/depot.proto" >"$dir/depot.proto"
	rm -f "$dir"/depot/app/__pycache__/depot.*
	cell generate -q "$dir/depot.proto" -l python -o "$dir/depot/app/depot.py"
}

play() { cell call depot play "{\"text\": \"$1\"}" | jq -r .text; }
shelves() { cell db scan shelf --json | jq -r .name | xargs; }

# plays SCENE LINE...: it says these lines
plays() { diff <(printf '%s\n' "${@:2}") <(play "$1"); }
plays_rows() { plays rows 6 'b ab aa' 'ab aa' 2 'aa ab|b' 2=6 -1=5; }

never_repeats_a_stream() {
	cell -q db put shelf name=race hall=0 load=0
	cell call depot greet_all <<<'{"name": "win"}'
	run ! cell call depot greet_all <<<'{"name": "lose"}'
	[[ $output == *'ABORTED: '*'it used a stream'* ]]
	[ "$(shelves)" = 'race win' ]
}
