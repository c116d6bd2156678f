# Helpers for the stories of cell generate.

load "$CELL_TOP/tests/lib/until"

languages() { cell --complete generate --language '' | cut -f1; }

# refused STATUS WORDS ARGUMENT...: cell generate exits with STATUS and says WORDS
refused() {
	local said code=0
	said=$(cell generate "${@:3}" 2>&1) || code=$?
	[[ $code -eq $1 && $said == *"$2"* ]] || { echo "exit $code: $said"; return 1; }
}

# watch_start ARGUMENT...: cell generate --watch, with its messages in the file "said"
watch_start() {
	cell generate --watch "$@" >said 2>&1 3>&- &
	watcher=$!
}

watch_stop() {
	[ -n "${watcher:-}" ] || return 0
	kill "$watcher"
	wait "$watcher" || true
	watcher=
}

# appears TEXT FILE: wait until FILE has TEXT
appears() { until_so 40 grep -qsF -- "$1" "$2" || { cat said; return 1; }; }
