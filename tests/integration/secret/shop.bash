# The cell shop, which reads the secret stripe-key.
# shellcheck disable=SC2154 # node_start and compile_setup set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"

# shop_build: for setup_file. $shop is the manifest; $shop.log has the compiler's messages.
shop_build() {
	local flags main libs
	! has_sanitizer || return 0
	compile_setup
	node_start
	export shop=$BATS_FILE_TMPDIR/shop/shop.cell
	chmod 755 "$BATS_FILE_TMPDIR"
	project_enter "${shop%/*}" shop
	cp "$CELL_TOP/tests/integration/secret/shop.c" .
	printf '[cell]\nname = shop\nrestart = never\n' >shop.cell
	cell -q run macro
	cell -q run secret
	# shellcheck disable=SC2086 # lists of words
	cellc $flags -c shop.c 2>"$shop.unlisted" || true
	# shellcheck disable=SC2086
	cellc --fix ${flags/-Werror/} -L"$CELL_BUILD/lib" -o shop shop.c $main $libs 2>"$shop.log" ||
		{ cat "$shop.log"; node_stop; return 1; }
	node_stop
}

shop_key() { cell call shop key | jq -r .text; }

# shop_asks NAME [CELL]
shop_asks() { cell call shop ask "{\"name\": \"$1\", \"at\": \"${2:-}\"}"; }

# advice_follow TEXT: run the command at its end
advice_follow() {
	# shellcheck disable=SC2086 # a command
	${1##*run: }
}

# load_begin: call shop until load_end, which fails if a call did
load_begin() {
	: >"$dir/loaded"
	(until [ -e "$dir/enough" ]; do cell call shop key >>"$dir/loaded" || exit; done) 3>&- &
	load=$!
}
load_sees() { until_so 30 grep -q "\"$1\"" "$dir/loaded"; }
load_end() {
	touch "$dir/enough"
	wait "$load"
	load=
	rm "$dir/enough" "$dir/loaded"
}
load_stop() { [ -z "${load:-}" ] || load_end; }

# is_nowhere TEXT FOLDER...
is_nowhere() { ! grep -rlaF -D skip -- "$@"; }
