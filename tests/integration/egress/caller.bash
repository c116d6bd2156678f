# The cell of caller.c, and certificates for servers.py.
# shellcheck disable=SC2154 # the story sets $web, and compile_setup the flags

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"

# certificate NAME ADDRESS [OPTION...]
certificate() {
	openssl req -x509 -key key.pem -subj "/CN=$1" -addext "subjectAltName=IP:$2" -out "$1.pem" "${@:3}"
}

certificates_make() {
	openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out key.pem
	certificate authority 127.0.0.3
	certificate right 127.0.0.1,DNS:feed.test -CA authority.pem -CAkey key.pem
	certificate other 127.0.0.2 -CA authority.pem -CAkey key.pem
	certificate own 127.0.0.1
}

# caller_start HOST...
caller_start() {
	cell -q run macro
	cell -q run egress
	mkdir -m 755 "$CELL_STATEDIR/egress/authorities"
	install -m 644 authority.pem "$CELL_STATEDIR/egress/authorities"
	sed -n '/^static int report/,/^}/p' "$CELL_TOP/man/egress-macros.7" >example
	sed -e "s/PORT/$web/" -e '/^EXAMPLE$/{r example' -e 'd}' "$BATS_TEST_DIRNAME/caller.c" >caller.c
	printf '[uses]\negress = app\n[sandbox]\n' >caller.cell
	printf 'hosts = %s\n' "$@" >>caller.cell
	# shellcheck disable=SC2086 # lists of words
	cellc $flags -L"$CELL_BUILD/lib" -o caller caller.c $main $libs
	cell -q run ./caller.cell
}

# says PATTERN METHOD JSON: what the caller makes of the reply; "STATUS REASON TEXT" of an error
says() {
	local text
	text=$(cell call caller "$2" "$3" | jq -r .text)
	echo "$text"
	# shellcheck disable=SC2053 # a pattern
	[[ $text == $1 ]]
}

# gets PATTERN URL [BODY]
gets() { says "$1" fetch "{\"url\": \"$2\", \"body\": \"${3:-}\"}"; }
