# Helpers for stories with the cell of store.c on three servers.
# shellcheck disable=SC2154 # the libraries set them

load ../backup/mesh

# store_build: for setup_file
store_build() {
	! has_sanitizer || return 0
	(
		NODE_NAME=build$$ node_start
		trap node_stop EXIT
		MANIFEST='[sandbox]\nsecrets = motto\n[serves]\nremote = */*\n[uses]\ncelldb = app macro'
		MANIFEST+='\nstream = app macro\nsecret = app macro\nauth = issue\nblob = app macro\njobs = app'
		cell -q secret set motto --cell store <<<tea
		http_build store "$BATS_TEST_DIRNAME/store.c" \
			-Wl,-u,cell_issue_token -lcell-issue -lcell-blob -lcell-jobs
		cp -r "$dir/store" "$BATS_FILE_TMPDIR"
	)
}

store_start() {
	local i
	compile_setup
	servers_new 1 2 3
	cell -q secret set motto --cell store <<<tea
	cell -q db shards 2
	cp -r "$BATS_FILE_TMPDIR/store" "${home[1]}"
	cell -q deploy "${home[1]}/store" --instances 3
	for i in 1 2 3; do
		until_so 60 web "$i" /motto
	done
}

text_at() { web "$@" | jq -er .text; }
order() { web "$1" /orders --json "{\"id\": $2}"; }
ids() { cell db scan "store/$1" --json | jq -r .id | sort -n | xargs; }

# orders_are IDS: each has its rows, its bill from the topic, and its receipt from the job
orders_are() {
	local table
	for table in purchase parcel bill receipt; do
		[ "$(ids $table)" = "$1" ] || return
	done
}
