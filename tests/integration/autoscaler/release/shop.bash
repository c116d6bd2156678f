# The two versions of shop.c, and questions about what a node has of them.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"

# version_build NAME [FLAG...]: the folder $BATS_FILE_TMPDIR/NAME. It needs a node.
version_build() {
	local uses='stream = app macro\njobs = app'
	[[ $* == *STATELESS* ]] || uses+='\ncelldb = app macro\nsearch = app macro'
	MANIFEST="[uses]\n$uses\n[serves]\nremote = */*\n[deploy]\nwait = 10ms" \
		dir=$BATS_FILE_TMPDIR/$1 http_build shop "$BATS_TEST_DIRNAME/release/shop.c" "${@:2}"
}

# versions_build [FLAG...]: for setup_file
versions_build() {
	! has_sanitizer || return 0
	node_start
	version_build first "$@"
	version_build second -DSECOND "$@"
	node_stop
}

# deploy VERSION [OPTION...]
deploy() { cell deploy "$BATS_FILE_TMPDIR/$1/shop" "${@:2}"; }

# canary VERSION: it gets all calls, and its rollout waits
canary() {
	deploy "$1" --detach --strategy canary --steps 100% --wait 1h
	until_so 60 prints watching eval "cell rollout status shop --json | jq -r .rollout.phase"
}

routes() { cell http routes --json | jq -r '[.routes[].path] | join(" ")'; }
schedule() { cell jobs --json | jq -r '.jobs[] | select(.job == "shop/tick") | .kind'; }
topic() { cell stream topics --json | jq -r ".topics[] | select(.name == \"orders\") | $1"; }
group() { cell stream lag --json | jq -r ".groups[] | select(.group == \"billing\") | $1"; }
language() { cell search --json | jq -r '.indexes[].language'; }
seen() { cell call shop seen | jq ".$1 // 0"; }

WEEK_MS=604800000

has_first() {
	[ "$(routes) $(schedule) $(topic .retention_ms)" = "/first cron $WEEK_MS" ]
}
has_second() {
	[ "$(routes) $(schedule) $(topic .retention_ms)" = "/second every 1000" ]
}
has_nothing() {
	[[ $(routes) == "" && $(schedule) != @(cron|every) && $(group .state) == withdrawn ]]
}
