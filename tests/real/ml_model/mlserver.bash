# MLServer on loopback. The target ml-tools of ../rules.mk installs it.
# shellcheck disable=SC2154 # the node sets $dir

load "$CELL_TOP/tests/integration/ml/model/story"
load "$CELL_TOP/tests/lib/brokers"

export HF_HUB_DISABLE_TELEMETRY=1 ORT_DISABLE_TELEMETRY=1 PYTHONDONTWRITEBYTECODE=1

# mlserver_add NAME FILE [JSON-MEMBERS]
mlserver_add() {
	mkdir -p "$dir/mlserver/$1"
	jq -n --arg name "$1" --arg uri "$PWD/$2" \
		"{name: \$name, implementation: \"served.Onnx\", parameters: {uri: \$uri}} + {${3:-}}" \
		>"$dir/mlserver/$1/model-settings.json"
}

# mlserver_start: sets $mlserver to its URL, which stays over a restart
mlserver_start() {
	mlserver=${mlserver:-http://127.0.0.1:$(free_port)}
	jq -n "{host: \"127.0.0.1\", http_port: ${mlserver##*:}, grpc_port: $(free_port),
		metrics_endpoint: null, parallel_workers: 0, debug: false}" >"$dir/mlserver/settings.json"
	PYTHONPATH=$CELL_TOP/tests/real/ml_model "$CELL_BUILD/ml-server/bin/mlserver" start "$dir/mlserver" \
		>"$dir/mlserver.log" 2>&1 3>&- &
	mlserver_pid=$!
	for folder in "$dir"/mlserver/*/; do
		until curl -fs --noproxy '*' "$mlserver/v2/models/$(basename "$folder")/ready"; do
			kill -0 "$mlserver_pid" || { cat "$dir/mlserver.log"; return 1; }
			sleep 0.5
		done
	done
}

mlserver_stop() {
	[ -n "${mlserver_pid:-}" ] || return 0
	kill -9 "$mlserver_pid" || true
	wait "$mlserver_pid" 2>/dev/null || true
	mlserver_pid=
}
