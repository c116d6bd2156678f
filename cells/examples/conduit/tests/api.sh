#!/bin/sh
# What `cell test` runs: two people use the site, and neither can act for the other.
set -eu

# api STATUS TOKEN METHOD PATH [BODY]: the reply has that status; its body is left in $said
api() {
	asked="$3 $4"
	said=$(curl -sS --noproxy '*' -w '\n%{http_code}' -X "$3" ${2:+-H "Authorization: Token $2"} \
		${5:+--json "$5"} "$url/api$4")
	[ "${said##*[!0-9]}" = "$1" ] || fail "wanted the status $1"
}

fail() {
	printf 'not ok: %s: %s, got %s\n' "$asked" "$*" "$said" >&2
	exit 1
}

# has TEXT...: the reply has these, in this order
has() {
	rest=$said
	for text; do
		case $rest in *"$text"*) rest=${rest#*"$text"} ;; *) fail "wanted $text" ;; esac
	done
}

# value NAME: of the reply's last member of that name
value() { printf '%s\n' "$said" | sed -n "s/.*\"$1\":\"\{0,1\}\([^\",]*\).*/\1/p"; }

# sign_up STATUS NAME EMAIL
sign_up() {
	api "$1" '' POST /users "{\"user\": {\"username\": \"$2\", \"email\": \"$3\", \"password\": \"open sesame\"}}"
}

# log_in STATUS EMAIL PASSWORD
log_in() { api "$1" '' POST /users/login "{\"user\": {\"email\": \"$2\", \"password\": \"$3\"}}"; }

# write TOKEN TITLE TAGS
write() {
	api 201 "$1" POST /articles \
		"{\"article\": {\"title\": \"$2\", \"description\": \"d\", \"body\": \"b\", \"tagList\": [$3]}}"
}

url=$(cell http address)

# Users.
sign_up 201 ada ada@example.org
sign_up 201 bob bob@example.org && bob=$(value token)
sign_up 409 ada eve@example.org && has '"username":["has already been taken"]'
sign_up 409 eve ada@example.org && has '"email":["has already been taken"]'
sign_up 422 '' eve@example.org && has '"username"' 'be blank'
sign_up 422 eve nowhere && has '{"errors":{"email":["is invalid"]}}'
log_in 401 ada@example.org 'not the word' && wrong=$said && has '"credentials"'
log_in 401 eve@example.org 'open sesame' && has "$wrong"
log_in 200 ada@example.org 'open sesame' && ada=$(value token)
api 401 '' GET /user && has '"token":["is missing"]'
api 401 "${ada%.*}.${bob##*.}" GET /user && has '"token":["is invalid"]'
api 409 "$ada" PUT /user '{"user": {"username": "bob"}}' && has '"username"'
api 200 "$ada" PUT /user '{"user": {"username": "lady", "bio": "counts"}}'
api 200 "$ada" GET /user && has '"lady"' '"ada@example.org"' '"counts"'
api 200 "$ada" PUT /user '{"user": {"image": "a.png"}}' && has '"bio":"counts"'
api 200 "$ada" PUT /user '{"user": {"bio": null}}' && has '"bio":null,"image":"a.png"'
api 422 "$ada" PUT /user '{"user": {"email": null}}'
api 422 "$ada" PUT /user '{"user": {"password": "short"}}'

# Articles, and their lists.
write "$ada" 'On Engines!' '"steam", "math", "steam"' && has '"on-engines-' '["math","steam"]'
first=$(value slug)
write "$ada" 'On Engines!' '"math"' && second=$(value slug)
write "$bob" Feed '' && third=$(value slug)
api 200 '' GET /articles && has "$third" "$second" "$first" '"articlesCount":3'
api 200 '' GET '/articles?limit=1&offset=1' && has "$second" '"articlesCount":3'
api 200 '' GET '/articles?offset=3' && has '"articles":[]' '"articlesCount":3'
api 200 '' GET '/articles?tag=steam' && has "$first" '"articlesCount":1'
api 200 '' GET '/articles?author=bob' && has "$third" '"articlesCount":1'
api 200 '' GET '/articles?author=bob&tag=math' && has '"articlesCount":0'
api 422 '' GET '/articles?limit=101'
api 200 '' GET /tags && has '["math","steam"]'
api 200 '' GET '/articles?limit=1' && has '"description":"d","tagList"'
api 200 "$bob" PUT "/articles/$third" '{"article": {"tagList": ["hay"]}}'
api 200 "$bob" PUT "/articles/$third" '{"article": {"tagList": ["oats", "hay"]}}'
api 200 "$bob" PUT "/articles/$third" '{"article": {}}' && has '["hay","oats"]'
api 200 '' GET '/articles?tag=hay' && has "$third"
api 422 "$bob" PUT "/articles/$third" '{"article": {"tagList": null}}' && has '"tagList"'
api 200 "$bob" PUT "/articles/$third" '{"article": {"tagList": []}}' && has '"tagList":[]'
api 200 '' GET '/articles?tag=hay' && has '"articlesCount":0'

# The feed.
api 401 '' GET /articles/feed
api 200 "$bob" POST /profiles/lady/follow && has '"following":true'
api 200 "$bob" GET /articles/feed && has "$second" '"following":true' "$first" '"articlesCount":2'
api 200 "$bob" GET '/articles/feed?offset=2' && has '"articles":[]' '"articlesCount":2'
api 200 '' GET /profiles/lady && has '"following":false'
api 200 "$bob" DELETE /profiles/lady/follow && has '"following":false'
api 200 "$bob" GET /articles/feed && has '"articlesCount":0'
api 404 "$bob" POST /profiles/nobody/follow && has '"profile":["not found"]'

# A person counts once as a fan.
api 200 "$bob" POST "/articles/$first/favorite" && has '"favorited":true,"favoritesCount":1'
api 200 "$bob" POST "/articles/$first/favorite" && has '"favorited":true,"favoritesCount":1'
api 200 "$ada" DELETE "/articles/$first/favorite" && has '"favorited":false,"favoritesCount":1'
api 200 "$bob" GET '/articles?favorited=bob' && has "$first" '"favorited":true' '"articlesCount":1'
api 200 "$bob" POST "/articles/$second/favorite"
api 200 "$bob" DELETE "/articles/$second/favorite" && has '"favorited":false,"favoritesCount":0'

# Only the author changes or deletes.
api 201 "$bob" POST "/articles/$first/comments" '{"comment": {"body": "Bravo"}}' && id=$(value id)
api 200 '' GET "/articles/$first/comments" && has '"Bravo"' '"bob"'
api 403 "$ada" DELETE "/articles/$first/comments/$id" && has '"comment":["forbidden"]'
api 404 "$bob" DELETE "/articles/$second/comments/$id" && has '"comment":["not found"]'
api 204 "$bob" DELETE "/articles/$first/comments/$id"
api 200 '' GET "/articles/$first/comments" && has '"comments":[]'
api 201 "$bob" POST "/articles/$first/comments" '{"comment": {"body": "Again"}}'
api 403 "$bob" PUT "/articles/$first" '{"article": {"body": "mine"}}'
api 403 "$bob" DELETE "/articles/$first"
api 200 "$ada" PUT "/articles/$first" '{"article": {"title": "Looms"}}'
has '"looms-' '"body":"b"' '"favoritesCount":1' && first=$(value slug)
api 204 "$ada" DELETE "/articles/$first"
api 404 '' GET "/articles/$first" && has '"article":["not found"]'
api 200 '' GET /tags && has '["math"]'

# A user of the cell auth is not the person with that number.
echo 'open sesame' | cell -q auth add 1
api 404 "$(cell -q auth key 1)" GET /user

# A new password ends the other logins.
log_in 200 ada@example.org 'open sesame' && other=$(value token)
api 200 "$other" GET /user && other=$(value token)
api 200 "$ada" PUT /user '{"user": {"password": "close sesame"}}'
api 200 "$(value token)" GET /user
log_in 401 ada@example.org 'open sesame'
log_in 200 ada@example.org 'close sesame'
tries=0
until (api 401 "$other" GET /user) 2>/dev/null; do
	[ $((tries += 1)) -lt 100 ] || fail 'the old token is still good'
	sleep 0.1
done
api 200 "$ada" GET /user
api 200 "$bob" GET /user
echo 'ok: api'
