# The judge of the histories of lists.c, and the progress of its clients.

setup_file() {
	mkdir -p "${RESULTS:?}"
	cd "$BATS_FILE_TMPDIR"
	cp "$BATS_TEST_DIRNAME/serializable/judge.go" .
	printf 'module judge\n\ngo 1.27\n' >go.mod
	go get github.com/anishathalye/porcupine@v1.3.1
	go build
}

judge() { "$BATS_FILE_TMPDIR/judge"; }

answered() { od -An -td8 -N8 progress; }

# await_answers N: until the clients have so many in all. They must not stall.
await_answers() {
	local n
	while n=$(answered) && ((n < $1)); do
		sleep 0.2
		until_so 60 has_more "$n"
	done
}
has_more() { (($(answered) > $1)); }

# history_judge: the files *.json are the history, and the file `faults` has a line for each
history_judge() {
	cat ./*.json >"$RESULTS/history.json"
	echo "$(wc -l <faults) faults:$(sort faults | uniq -c | awk '{ printf " %s=%s", $2, $1 }')" >>"$RESULTS/report"
	judge <"$RESULTS/history.json" >>"$RESULTS/report"
}
