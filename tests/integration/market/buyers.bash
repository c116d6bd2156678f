# Mesh 1 of markets.bash buys from the others, with the programs of the folder buy.
# shellcheck disable=SC2154 # mesh.bash and compile.bash set them

load "$CELL_TOP/tests/integration/market/markets"
load "$CELL_TOP/tests/lib/compile"

# buyers_start N: the meshes, and a folder to work in
buyers_start() {
	compile_setup
	markets_start "$1"
	mesh_on 1 cell -q run market
	mkdir "${home[1]}/work"
	cd "${home[1]}/work" || return
}

# build I FOLDER PROGRAM [FLAG...]: FOLDER/PROGRAM and its manifest, on node I
build() (
	project_enter "$2" "$3"
	cp "$CELL_TOP"/tests/integration/market/buy/* .
	sed -i "s/POLICY)/${policy:-})/" "$3.c"
	printf '[cell]\nexec = %s\n[uses]\nmarket = app ticket\nmath = app\npost = app\nauth = ticket\n' "$3" >"$3.cell"
	# shellcheck disable=SC2086 # lists of words
	mesh_on "$1" cellc $flags -L"$CELL_BUILD/lib" "${@:4}" -o "$3" "$3.c" $main $libs
)

# buyer NAME POLICY: the program NAME/squares, whose budget is NAME/math
buyer() { policy=$2 build 1 "$1" squares -DNAME="\"$1\""; }

# sellers PRICE I...
sellers() {
	local at
	build 1 "price$1" math -DPRICE="$1"
	for at in "${@:2}"; do
		mesh_on "$at" cell -q run "./price$1/math.cell"
	done
}

# behave I [honest | wrong | silent | broken]: print the seller's calls since the last change
behave() { mesh_on "$1" cell call math Behave "{\"text\": \"${2:-}\"}" | jq -r '.value // 0'; }

has_served() { (($(behave "$1") >= $2)); }
count_sellers() { mesh_on 1 cell market find "$1" --json | jq '[.candidates[].mesh] | unique | length'; }
score() { mesh_on 1 cell market scores --json | jq ".scores[] | select(.mesh == \"m$1\") | .$2"; }
budget() { mesh_on 1 cell market budgets --json | jq ".budgets[] | select(.name == \"$1\") | .$2"; }
bought() { mesh_on 1 cell market statement --json | jq '[.meshes[].bought.credits] | add'; }
