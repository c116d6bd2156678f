#!/usr/bin/env bats
# cell ai against llama.cpp, which serves the file $MODEL. The counts go to $RESULTS.

: "${PAIRS:=30}"
load "$CELL_TOP/tests/integration/ai/project"

# count FILE CONDITION: the functions of FILE.c whose record meets it
count() { jq -s "map(select(.file == \"$1.c\" and ($2))) | length" .cell/ai/*.json; }
row() { printf '%-28s %6s %6s\n' "$1" "$(count faulty "$2")" "$(count sound "$2")"; }

@test "30 faulty and 30 sound functions are reviewed, and later runs need no server" {
	export WARNINGS=-w
	cp "$BATS_TEST_DIRNAME"/ai/*.c .
	port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
	llama-server -m "$MODEL" --host 127.0.0.1 --port "$port" --api-key sesame --offline \
		--threads 1 --ctx-size 15360 --parallel 15 --flash-attn off \
		--cache-type-k f32 --cache-type-v f32 >"$dir/llama.log" 2>&1 3>&- &
	server=$!
	until_so 120 curl -sf --noproxy '*' "http://127.0.0.1:$port/health"
	server_name "$port" small 'key = sesame' "max-tokens = ${TOKENS:-64}" 'timeout = 20m' 'parallel = 15'
	names=$(sed -nE 's/^static .*[ *]([a-z_]+)\(.*/\1/p' sound.c | head -n "$PAIRS")
	cell ai review $names >"$RESULTS.log" 2>&1
	{
		printf '%-28s %6s %6s\n' 'functions with' faulty sound
		for source in analyzer inputs model test; do
			row "a finding of: $source" ".$source | length > 0"
		done
		row 'a readable review' .model
		row 'a test that compiles' .test
	} >"$RESULTS"
	for file in faulty sound; do
		prints "$PAIRS" count $file '.analyzer and .inputs and .reviewed_by and .tested_by'
	done
	[ "$(count faulty .model)" -gt 0 ]

	kill "$server"
	server=
	run -0 cell ai review total
	[[ $output == *'questions to a model: 0'* ]]
	run -0 cell build --frozen
	[[ $output == *'warning: total: '* ]]
}
