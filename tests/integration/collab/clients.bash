# Clients of documents, without a browser. Bytes are hexadecimal.
# shellcheck disable=SC2034 # the stories use the constants

ALL=00000100 # sync step 1 with an empty state vector

hex() { basenc --base16 -w0; }
unhex() { basenc --base16 -d; }

number() {
	local n=$1
	for (( ; n > 127; n >>= 7)); do printf %02X $((n & 127 | 128)); done
	printf %02X "$n"
}
sized() { echo "$(number $((${#1} / 2)))$1"; }
string() { sized "$(printf %s "$1" | hex)"; }

# typed CLIENT CLOCK TEXT: an update that continues the client's part of the text "t"
typed() {
	local place=04010174
	(($2 == 0)) || place=84$(number "$1")$(number $(($2 - 1)))
	echo "0101$(number "$1")$(number "$2")$place$(string "$3")00"
}
letters() { head -c "$1" /dev/zero | tr '\0' x; }

# Messages: update UPDATE, difference UPDATE, present CLIENT CLOCK JSON
update() { echo "0002$(sized "$1")"; }
difference() { echo "0001$(sized "$1")"; }
present() { echo "01$(sized "01$(number "$1")$(number "$2")$(string "$3")")"; }

opening() {
	echo '{"opening": {"name": {"program": "talks", "kind": "deck", "id": "'"$1"'"}, "may_write": '"${WRITES:-true}"'}}'
}
frames() {
	local message
	for message; do echo "{\"messages\": [\"$(unhex <<<"$message" | base64 -w0)\"]}"; done
}

# visit ID MESSAGE...: connect, send these and leave. The client's name is "visitor".
visit() { { opening "$1" && frames "${@:2}"; } | cell call collab connect >visitor.heard; }

# attend NAME ID MESSAGE...: a client that stays until its input, the descriptor $to, is closed
attend() {
	mkfifo "$1.says"
	cell call collab connect <"$1.says" >"$1.heard" 2>"$1.end" 3>&- &
	attendee=$!
	exec {to}>"$1.says"
	{ opening "$2" && frames "${@:3}" "$ALL"; } >&"$to"
	until_so 60 heard "$1" ^0001
}

# heard NAME PATTERN: that client has got such a message
heard() {
	local message
	for message in $(jq -r '.messages[]' "$1.heard"); do
		base64 -d <<<"$message" | hex
		echo
	done | grep "$2" >/dev/null
}

put() { unhex <<<"$2" | cell collab import "talks/deck/$1" -; }
text_of() { cell collab show "talks/deck/$1" | jq -r .t; }
listed() { cell collab --json | jq -r ".documents[] | select(.name == \"talks/deck/$1\").$2"; }
figure() { cell call -d collab collect | jq ".samples[] | select(.name | endswith(\"collab_$1\")).value"; }
