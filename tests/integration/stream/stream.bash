# What the stories of topics share. `shop` publishes orders, and `billing` subscribes to them.
# shellcheck disable=SC2154 # node.bash and compile.bash set $dir and $flags

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"

sources=$CELL_TOP/tests/integration/stream

# build NAME [TOPIC-ARGUMENTS [GROUP-ARGUMENTS]]: the cell of that source, in $dir/NAME. The
# first test of a file with these arguments compiles it, and the others take a copy.
build() {
	local kept
	kept=$BATS_FILE_TMPDIR/$1-$(cksum <<<"$*" | cut -d' ' -f1)
	project_enter "$dir/$1" "$1"
	printf '%s\n' '[cell]' "exec = $1" 'max-instances = 4' '[uses]' 'stream = app macro' \
		'celldb = app macro' >"$1.cell"
	if [ -e "$kept" ]; then
		cp "$kept" "$1"
		return
	fi
	sed "s/ ORDERS)/${2:+, $2})/" "$sources/orders.h" >orders.h
	sed "s/ BILLING)/${3:+, $3})/" "$sources/$1.c" >"$1.c"
	compile "$1"
	cp "$1" "$kept"
}

# shellcheck disable=SC2086 # lists of words
compile() { cellc $flags -o "$1" "$1.c" $main "-L$CELL_BUILD/lib" -lcell-stream $libs; }

# launch NAME ...: build it, and run it
launch() {
	build "$@"
	cell -q run "$dir/$1/$1.cell"
}

# place FIRST COUNT CUSTOMERS [MOOD]: shop publishes; the key is the id modulo CUSTOMERS
place() {
	cell call shop place "{\"first\": $1, \"count\": $2, \"customers\": $3, \"mood\": \"${4:-CALM}\"}" >/dev/null
}

seen() { cat "$CELL_STATEDIR/billing/seen" 2>/dev/null; }
# handled [KEY]: the ids that billing has finished, on one line
handled() { seen | awk -v key="${1:-}" '$1 == "end" && (key == "" || $2 == key) { print $3 }' | xargs; }
count_handled() { seen | grep -c '^end' || true; }
# attempts ID
attempts() { seen | awk -v id="$1" '$1 == "begin" && $3 == id { n++ } END { print n + 0 }'; }
mend() { touch "$CELL_STATEDIR/billing/mended"; }

# lag FILTER: of the first group
lag() { cell stream lag --json | jq -r ".groups[0] | $1"; }
health_has() { [[ $(cell health stream 2>&1) == *"$1"* ]]; }
is_healthy() { cell health stream >/dev/null; }

# in_order: no key was in two handlers at once, and the ids of each key rise
in_order() {
	seen | awk '
		$1 == "begin" && busy[$2]++ { print "key " $2 " is in two handlers"; bad = 1 }
		$1 == "end" && ($2 in last) && $3 <= last[$2] { print $3 " after " last[$2]; bad = 1 }
		$1 == "end" { busy[$2] = 0; last[$2] = $3 }
		END { exit bad }'
}
