# Checks with hall.c. Each takes the words that run it, such as `mesh_on 4 ./hall raft`.

# hall_source: write the whole program, and print its path
hall_source() {
	local from=$CELL_TOP/tests/integration/celldb/replicas/hall mode merge
	{
		sed '/hall_source puts/,$d' "$from.c"
		for mode in local/ 'raft/replicate = "raft"' 'gossip/replicate = "gossip"' \
			'sharded/replicate = "sharded", key = room'; do
			merge=
			[[ $mode != gossip/* ]] || merge=', db::merge(sum)'
			sed "s/MODE/${mode%/*}/g; s/ARGUMENTS/${mode#*/}/; s/ MERGE/$merge/" \
				"${from}_mode.in"
		done
		sed '1,/hall_source puts/d' "$from.c"
	} >"$BATS_FILE_TMPDIR/hall.c"
	echo "$BATS_FILE_TMPDIR/hall.c"
}

# hall_races COMMAND...: only a writer that changes what a query has read conflicts with it
hall_races() {
	diff - <("$@" races) <<-END
		phantom conflicts
		update conflicts
		other-room commits
		behind-limit commits
		before-limit conflicts
		behind-rooms commits
		before-rooms conflicts
		absent-key conflicts
		other-key commits
		several-rows conflicts
		few-ranges commits
		many-ranges conflicts
	END
}

# hall_limit COMMAND...: of eight transactions that count and then insert, three get a seat
hall_limit() {
	local pids=() pid
	for _ in {1..8}; do
		"$@" book 70 &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid"; done
	[ "$("$@" count 70)" -eq 3 ]
}

hall_forms() {
	diff - <("$@" forms) <<-END
		1 7old
		2 7new
		1 OK
		2 ABORTED
	END
}
