# The seller stall, and purchases from it.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/integration/market/markets"

twice=cell.stall.v1.Stall/Twice
stall_schema=$(protoc --encode google.protobuf.FileDescriptorSet google/protobuf/descriptor.proto <<<'
	file { message_type { name: "Number"
		field { name: "n" number: 1 type: TYPE_UINT32 }
		field { name: "note" number: 3 type: TYPE_STRING } } }' | base64 -w0)

# stall_build FOLDER PRICE [HOURS]: by default it is open for the next hours in Kolkata
stall_build() {
	local from=$CELL_TOP/tests/integration/market hour
	hour=$(TZ=Asia/Kolkata date +%-H)
	compile_setup
	mkdir -p "$1"
	sed "s/PRICE/$2/; s/HOURS/${3:-$hour-$(((hour + 2) % 24))}/" "$from/stall.proto" >"$1/stall.proto"
	protoc -I "$1" -I "$CELL_TOP/proto" --cell_out="$1" "$1/stall.proto"
	cc $flags ${stall_flags:-} -I "$1" -o "$1/stall" "$from/stall.c" "$1/stall.cell.c" $libs
	printf '%s\n' '[cell]' 'exec = stall' 'capabilities = rack7' '[serves]' 'remote = mesh:*/*' >"$1/stall.cell"
}

# stall_open I PRICE: node I sells, and node 1 finds it
stall_open() {
	stall_build "${home[$1]}/stall" "$2"
	mesh_on "$1" cell -q run "${home[$1]}/stall/stall.cell"
	until_so 60 stall_is_found "$2"
}
stall_is_found() {
	mesh_on 1 cell market find math --json | jq -e --argjson price "$1" 'any(.candidates[]; .quote.price == $price)'
}

# stall_order: the members of a BuyRequest for twice 21
stall_order() {
	echo '"method": "'$twice'", "input": "CBU=", "schema": "'$stall_schema'", "input_type": "Number", "output_type": "Number"'
}

# buys I [BUDGET [AGREE]]: node I buys twice 21, and gets 42
buys() {
	local request
	request='{"policy": {"program": "story", "name": "sums", "budget": '${2:-1000000}'},
		"agree": '${3:-1}", $(stall_order)}"
	mesh_on "$1" cell call --timeout 60s market Buy "$request" | grep -q CCo=
}

# health_says I TEXT
health_says() { [[ $(mesh_on "$1" cell health market --json | jq -r '.instances[].reason') == *"$2"* ]]; }

# key_replace I J: mesh I gets a new key, which mesh J accepts as "new"
key_replace() {
	until_so 60 mesh_on "$1" cell call gateway DeleteKey
	mesh_on "$1" cell mesh create
	mesh_on "$1" cell mesh accept "${keys[$2]}" as "m$2"
	mesh_on "$2" cell mesh accept "$(mesh_on "$1" cell mesh key)" as new
}
