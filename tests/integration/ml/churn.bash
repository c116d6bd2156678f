# The stories of ml::train share these.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/resilience/cells"

uses=('celldb = app macro' 'ml = app macro')

# churn_build [SED-SCRIPT]: ./churn, with this change
churn_build() {
	compile_setup
	sed -e "${1:-}" "$CELL_TOP/tests/integration/ml/churn.c" >churn.c
	cellc --start $flags -o churn churn.c $main $libs
}

# churn_start [SED-SCRIPT]: its first run has found no rows
churn_start() {
	project_enter "$dir/project" churn
	churn_build "$@"
	cell_from churn churn "${uses[@]}"
	until_so 60 lacks_rows
}

shown() { cell ml show --json "${2:-customer}" | jq -r "$1"; }
lacks_rows() { [[ $(shown .note) == *'needs 100 rows'* ]]; }
health_says() { [[ $(cell health --json 2>&1) == *"$1"* ]]; }
n_blobs() { cell blob --json | jq '[.buckets[].objects] | add'; }

# fill [JQ-MEMBERS]: 600 rows, in one commit
fill() { cell call -t 60s churn fill "$(jq -n "{first: 1, end: 601} + {${1:-}}")" >/dev/null; }

# judge [JQ-MEMBERS]: the verdict on a loyal customer, with this change
judge() {
	cell call -t 60s churn judge "$(jq -n "{calls: 3, spend: 0, city: \"Oslo\", country: \"NO\"} + {${1:-}}")" |
		jq -r .text
}
verdict() { judge '' | cut -d " " -f 2; }

# run_hold: start a run that cannot end, because the processes $stopped of blob stand still
run_hold() {
	mapfile -t stopped < <(node_pids blob)
	kill -STOP "${stopped[@]}"
	cell ml train customer &>/dev/null 3>&- &
	until_so 60 prints training shown .state
}
