#!/usr/bin/env bats
# An editor whose tokens end: collab-macros(7).

load talks

setup_file() { talks_start; }
teardown_file() { node_stop; }

@test "an editor outlasts ten tokens" {
	local judges=$CELL_BUILD/real/collab-tokens
	skip_if_sanitized
	judges_install "$judges"
	cell auth add ada presenter <<<'correct horse'
	printf '[auth]\ntoken-life = 2s\n' >"$CELL_STATEDIR/auth/auth.conf"
	cell retire auth
	node "$judges/collab/tokens.mjs" "$url" ada 'correct horse'
}
