# The checks that diary.c must pass in each engine.
# shellcheck disable=SC2154 # run sets $output

load "$CELL_TOP/tests/lib/http"

# fails TEXT METHOD REQUEST
fails() {
	run ! cell call diary "$2" "$3"
	[[ $output == *"$1"* ]] || { echo "$output"; false; }
}

broken_rules_are_named() {
	cell call diary join '{"nick": "ada", "email": "a", "city": "c", "street": "s"}'
	cell call diary join '{"nick": "bob", "email": "b"}'
	fails 'ALREADY_EXISTS: rule writer(nick)' join '{"nick": "ada", "email": "x", "city": "x"}'
	fails 'ALREADY_EXISTS: rule writer(email)' join '{"nick": "eve", "email": "a", "city": "x"}'
	fails 'rule writer(city, street)' join '{"nick": "eve", "city": "c", "street": "s"}'
	fails 'FAILED_PRECONDITION: rule entry(nick)' note '{"nick": "eve"}'
	fails 'broken rule: writer(city, street)' enrol '{"nick": "eve", "city": "c", "street": "s"}'
	fails 'rule entry(at)' twice '{"nick": "ada"}'
	cell call diary note '{"nick": "ada", "at": "1969-12-31T23:59:59.999999Z"}'
	fails 'FAILED_PRECONDITION: rule entry(nick)' leave '{"nick": "ada"}'
	[ "$(http_get /writers -d nick=ada)" = '{"title":"Conflict","status":409,"code":"ALREADY_EXISTS"}' ]
	[ "$(http_get /writers/adelaide)" = '{"title":"Bad Request","status":400,"code":"INVALID_ARGUMENT"}' ]
	fails 'writer.nick has at most 4 bytes' look '{"nick": "adelaide"}'
}

times_are_kept() {
	run -0 http_get /entries --json '{"nick": "ada", "at": "2031-05-06T09:08:09.1234567+02:00",
		"until": "9999-12-31T23:59:59.999999Z", "edits": ["0001-01-01T00:00:00Z", "1970-01-01T00:00:00Z"]}'
	[ "$(jq -c .edits <<<"$output")" = '["0001-01-01T00:00:00Z","1970-01-01T00:00:00Z"]' ]
	(($(date +%s) - $(date +%s -d "$(jq -r .written <<<"$output")") < 600))
	run -0 cell call diary note '{"nick": "ada", "at": "1950-01-01T00:00:00Z", "until": "1970-01-01T00:00:00Z"}'
	[ "$(jq -r .until <<<"$output")" = 1970-01-01T00:00:00Z ]
	[ "$(http_get '/entries?from=1960-01-01T00:00:00Z')" = \
		'{"times":["1969-12-31T23:59:59.999999Z","2031-05-06T07:08:09.123456Z"],"spans":[{"from":"2031-05-06T07:08:09.123456Z","to":"9999-12-31T23:59:59.999999Z"}]}' ]
	fails FAILED_PRECONDITION note '{"nick": "ada", "at": "1899-12-31T23:59:59Z"}'
	fails FAILED_PRECONDITION note '{"nick": "ada", "until": "1969-01-01T00:00:00Z"}'
	fails 'OUT_OF_RANGE: Span has a time outside the years 1 to 9999' late '{}'
	fails 'OUT_OF_RANGE: entry.at: not a time within' late '{"from": "2000-01-01T00:00:00Z"}'
}

times_are_queried() {
	[ "$(cell call diary last '{"to": "2000-01-01T00:00:00Z"}')" = '{"from":"1969-12-31T23:59:59.999999Z"}' ]
}
