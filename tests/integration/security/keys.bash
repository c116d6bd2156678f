# Helpers for stories about the keys of personal data. The program is tests/lib/sealer.c.
# shellcheck disable=SC2154 # the libraries set them

KEY_FILE=state/security.shipped/keys

forget() { cell -q security forget --yes "$1" >/dev/null; }
opens() { prints "$2" sealer open "$1"; }
is_forgotten() { opens "$1" '(forgotten)'; }
key_count() { cell security keys --json | jq .keys; }
is_healthy() { cell health security >/dev/null 2>&1; }

# copies_are I N: node I sees so many copies, and all have caught up
copies_are() {
	[ "$(mesh_on "$1" cell security keys --json | jq "[.copies[].state == \"ok\"] | all and length == $2")" = true ]
}
has_key() { [ -n "$(secret_of "${home[$1]}" "$2" 2>/dev/null)" ]; }

# secret_of FOLDER SUBJECT: its live keys in the key file of that node, in hexadecimal
secret_of() {
	python3 - "$1/$KEY_FILE" "$2" <<-'PY'
		import sys
		data = open(sys.argv[1], "rb").read()
		slots = [data[at:at + 256] for at in range(0, len(data), 256)]
		for slot in slots:
		    if slot[4] == 1 and slot[74:74 + slot[5]] == sys.argv[2].encode():
		        print(slot[42:74].hex())
	PY
}

# files_with HEX FOLDER...: the files that have these bytes, also as hexadecimal or base64
files_with() {
	python3 - "$@" <<-'PY'
		import base64, pathlib, sys
		key = bytes.fromhex(sys.argv[1])
		forms = [key[:16], key[16:], key.hex().encode()]
		forms += [base64.b64encode(key[i:i + 30]) for i in range(3)]
		for folder in sys.argv[2:]:
		    for path in sorted(pathlib.Path(folder).rglob("*")):
		        try:
		            data = path.read_bytes() if path.is_file() else b""
		        except FileNotFoundError:
		            continue
		        if any(form in data for form in forms):
		            print(path)
	PY
}

# slot_damage FOLDER SLOT: change some bytes of its key
slot_damage() {
	printf damage | dd of="$1/$KEY_FILE" bs=1 seek=$(($2 * 256 + 50)) conv=notrunc status=none
}

# program_start: a program that keeps its cache. program_ask ORDER prints its answer.
program_start() {
	mkfifo "$BATS_TEST_TMPDIR"/{orders,answers}
	sealer <"$BATS_TEST_TMPDIR/orders" >"$BATS_TEST_TMPDIR/answers" 3>&- &
	program=$!
	exec {orders}>"$BATS_TEST_TMPDIR/orders" {answers}<"$BATS_TEST_TMPDIR/answers"
}
program_ask() {
	echo "$*" >&"$orders"
	head -n 1 <&"$answers"
}
program_stop() {
	[ -n "${program:-}" ] || return 0
	kill "$program" || true
	wait "$program" || true
}
