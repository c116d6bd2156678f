# Five nodes in three regions: 1, 2 and 3 in "eu", 4 in "us", and 5 in "asia".
#
#	load "$CELL_TOP/tests/integration/place/regions"
#	setup() { regions_start 5; regions_apart 80; }
#	teardown() { replicas_stop; }
#
# All nodes run celldb and obey node 1. Commands go to node 1, and the test's own folder is
# the current one. The helpers of tests/lib/mesh and tests/lib/replicas work too.

load "$CELL_TOP/tests/lib/replicas"

# regions_start MEMBERS [CONF-LINE...]: the first MEMBERS nodes form the consensus cluster.
# Node I is in ${region[I]}. There is no delay yet.
regions_start() {
	local i
	region=([1]=eu eu eu us asia)
	for i in "${!region[@]}"; do
		conf[i]="labels = region=${region[i]}"
	done
	mesh_apart=unrecorded
	replicas_start "$1" 5 "deployers = node1-$$" "observers = node1-$$" "${@:2}"
	export CELL_RUNDIR=${home[1]}/run CELL_STATEDIR=${home[1]}/state
}

# regions_tell PATTERN ORDER [VALUE]: cell-chaos(1) at the border of each matching region
regions_tell() {
	local i j
	for i in "${!region[@]}"; do
		for ((j = 1; j < i; j++)); do
			[ "${region[i]}" != "${region[j]}" ] || continue
			[[ ${region[i]} =~ $1 || ${region[j]} =~ $1 ]] || continue
			mesh_between "$i" "$j" "${@:2}"
		done
	done
}

# regions_apart MS: a round trip between two regions takes so long
regions_apart() { regions_tell . delay "$(($1 / 2))ms"; }

# regions_cut REGION: it reaches no other region, until regions_heal REGION. The delay stays.
regions_cut() { regions_tell "$1" cut; }
regions_heal() { regions_tell "$1" heal; }

# regions_label I KEY=VALUE...: node I has these labels beside its region
regions_label() {
	sed -i "s/^labels = .*/labels = region=${region[$1]} ${*:2}/" "${home[$1]}/run/node.conf"
	kill -HUP "${cores[$1]}"
}
