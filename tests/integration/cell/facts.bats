#!/usr/bin/env bats
# The build checks the facts of shipped cells.

bats_require_minimum_version 1.5.0

# refused TEXT MESSAGE
refused() {
	printf '%b\n' "$1" >cells/zip/zip.facts
	run -1 awk -f "$CELL_TOP/scripts/facts.awk" zip
	[[ $output == *"cells/zip/zip.facts:$2"* ]]
}

@test "the build refuses a typo in a cell's facts, and names the line" {
	cd "$BATS_TEST_TMPDIR"
	mkdir -p cells/zip
	refused '; keys\n[backup-file]\nkey = *.key' "2: unknown section 'backup-file'"
	refused '[backup-files]\nkey =' "2: 'key' has no value"
	refused '[verbs]\nzip = uze' "2: unknown value 'uze'"
	refused '[verbs]\nzip = look use' "2: unknown value 'look use'"
	refused '[calls]\nrecrod = no' "2: unknown key 'recrod' (known: record slow-start proxy cpu-metric repeat faults)"
	refused '[cell]\nroles = collector\n  no_ticket' "2: unknown value 'no_ticket'"
	refused '[deliver]\nmarks = 1 x' "2: 'marks' takes numbers"
	refused '[cell]\nstatus = beta' "2: unknown value 'beta'"
	refused '[verbs]\nzip = use' " [cell] needs 'status = stable' or 'status = preview'"
	refused '[cell]\nstatus = preview' " 'status = preview' and 'preview-reason' go together"
}
