#!/usr/bin/env bats
# A bucket is renamed, moved and removed.
# shellcheck disable=SC2154 # bats sets them

load site

teardown() { site_stop; }

# shop_build BUCKET [ATTRIBUTE]: the cell is $at, or shop
shop_build() {
	site_program "${at:-shop}" <<-EOF
		#include <cell/blob.h>
		#include <string.h>

		[[blob::bucket("$1", subject = "member", readers = ["${readers:-printer}"], database = "raft")]];
		[[image::variant("thumb", of = "$1", width = 1)]];
		${2:-}

		struct [[db::table(replicate = "raft"), security::subject(id)]] member {
			[[db::key]] uint64_t id;
		};
		struct [[cell::message]] line { const char *text; };

		[[cell::handler, db::atomic]]
		static int put(struct cell_call *call, const struct line *in)
		{
			return $1_put(call, in->text, "$1", strlen("$1"), NULL);
		}

		[[cell::handler]]
		static int get(struct cell_call *call, const struct line *in, struct line *out)
		{
			struct cell_blob object;
			int err = $1_get(call, in->text, &object);

			if (!err)
				out->text = cell_arena_printf(cell_arena(call), "$1 has %s", object.data);
			return err;
		}

		[[cell::handler]]
		static int sign(struct cell_call *call, const struct line *in, struct line *out)
		{
			return thumb_url(call, in->text, NULL, &out->text);
		}
	EOF
	site_build
}

shop() { cell call --json "${at:-shop}" "$1" "{\"text\": \"$2\"}"; }
text() { shop "$@" | jq -er .text; }
buckets() { cell blob --json | jq -r '[.buckets[] | "\(.name) \(.objects) \(.readers)"] | join(", ")'; }
type_at() { cell call --json blob Open "{\"url\": \"$1\"}" | jq -r .object.type; }

# both_serve: each version has put an object, and has read one of the other. Calls may take
# turns, so it makes an odd number of them.
both_serve() {
	local name=8/$((++n_puts))
	shop Put "$name" >/dev/null || touch failed
	text Get "$name" >>answers || touch failed
	text Get 7/a >>answers || touch failed
	grep -qx 'photos has images' answers && grep -qx 'images has photos' answers
}

@test "a renamed bucket keeps all that it has, through a rollback and an undo" {
	local address n_puts=0
	site_start
	shop_build photos
	site_deploy
	shop Put 7/a
	printf 'GIF89a\1\0\1\0\200\0\0\0\0\0\377\377\377,\0\0\0\0\1\0\1\0\0\2\2D\1\0;' |
		cell blob put shop/photos 7/face
	address=$(text Sign 7/face)
	[ "$(type_at "$address")" = image/webp ]

	shop_build images
	site_add renamed 'bucket.photos = images'
	cell deploy --grant --strategy rolling --wait 1h 3>&- &
	until_so 40 both_serve
	[ ! -e failed ]
	[ "$(buckets)" = "images $((n_puts + 2)) [\"printer\"]" ]
	kill $!
	wait $! || :
	until_so 60 prints "photos $((n_puts + 2)) [\"printer\"]" buckets

	site_deploy
	shop Put 7/b
	[ "$(text Get 7/a)" = 'images has photos' ]
	[ "$(cell blob get shop/images 7/a)" = photos ]
	[ "$(type_at "$address")" = image/webp ]
	[ "$(type_at "$(text Sign 7/face)")" = image/webp ]
	run -3 shop Get 7/c
	[[ $output == *"images has no object '7/c'"* ]]
	run -0 cell security export shop/member:7
	[[ $output == *'bucket shop/images'*7/a*7/b* ]]
	cell health blob

	# A program of an earlier release declares its bucket so.
	run ! cell call blob Declare '{"program": "shop", "name": "images", "database": "celldb"}'
	[[ $output == *'build it with this release'* ]]
	run ! cell call blob Put <<<'{"upload": {"key": {"program": "shop", "bucket": "images", "name": "7/d"}, "is_unnamed": true}, "is_last": true}'
	[[ $output == *'restart shop'* ]]

	site_undo
	[ "$(text Get 7/b)" = 'photos has images' ]
	[ "$(buckets)" = "photos $((n_puts + 3)) [\"printer\"]" ]
	cell security forget --yes shop/member:7
	[ "$(buckets)" = "photos $n_puts [\"printer\"]" ]
}

# puts_begin: the present cell puts and gets objects, until it has ended
puts_begin() {
	(
		for ((n = 0; ; n++)); do
			shop Put "9/${at:-shop}$n" >/dev/null || break
			echo >>puts
			text Get 7/a >/dev/null || break
		done 2>ended
		! grep -i 'bucket\|object\|table' ended
	) 3>&- &
	putter=$!
}

@test "a renamed cell keeps its buckets under load, through a rollback and an undo" {
	local address
	site_start
	shop_build photos
	site_deploy
	shop Put 7/a
	printf 'GIF89a\1\0\1\0\200\0\0\0\0\0\377\377\377,\0\0\0\0\1\0\1\0\0\2\2D\1\0;' |
		cell blob put shop/photos 7/face
	address=$(text Sign 7/face)
	puts_begin

	site_cells store
	site_add renamed 'cell.shop = store'
	site_add renamed 'bucket.photos = images'
	at=store readers=guest shop_build images '[[cell::start]] int fail(struct cell_call *call)
		{
			return images_stat(call, "7/a", &(struct cell_blob){ 0 }) ? 0 : cell_refuse(call, CELL_INTERNAL, "not here");
		}'
	run ! site_deploy
	[[ $output == *"not here"* ]]
	until_so 60 prints 'shop photos printer' eval "cell blob --json | jq -r '.buckets[] | [.program, .name, .readers[]] | join(\" \")'"

	at=store shop_build images
	site_deploy
	wait "$putter"
	at=store
	[ "$(text Get 7/a)" = 'images has photos' ]
	[ "$(buckets)" = "images $(($(wc -l <puts) + 2)) [\"printer\"]" ]
	[ "$(type_at "$address")" = image/webp ]
	address=$(text Sign 7/face)
	cell health blob

	puts_begin
	site_undo
	wait "$putter"
	at=shop
	[ "$(text Get 9/store0)" = 'photos has images' ]
	[ "$(type_at "$address")" = image/webp ]
	cell security forget --yes shop/member:7
	[ "$(buckets)" = "photos $(wc -l <puts) [\"printer\"]" ]
	cell health blob
}

# reader_write CELL ARGUMENTS: of its bucket
reader_write() {
	site_program "$1" <<-EOF
		#include <cell/blob.h>
		[[blob::bucket($2)]];
		struct [[cell::message]] line { const char *text; };

		[[cell::handler]] static int get(struct cell_call *call, const struct line *in, struct line *out)
		{
			struct cell_blob object;
			int err = photos_put(call, "new", "", 0, NULL) ?: photos_get(call, in->text, &object);

			out->text = err ? "" : (const char *)object.data;
			return err;
		}
	EOF
}

@test "one of two buckets stays in its cell, and another cell uses it as the refusal says" {
	site_start
	reader_write shop '"photos"'
	site_build
	site_deploy
	echo -n old | cell blob put shop/photos a

	site_cells shop album
	site_add renamed 'bucket.shop/photos = album/photos'
	reader_write shop '"scans"'
	sed -i 's/photos_/scans_/g' shop/shop.c
	reader_write album '"photos"'
	site_build
	run ! site_deploy
	[[ $output == *'keep it in shop with writers = ["album"], and in album write blob::bucket("photos", of = "shop")'* ]]

	reader_write shop '"photos", writers = ["album"]'
	reader_write album '"photos", of = "shop"'
	site_build
	site_deploy
	[ "$(at=album text Get a)" = old ]
}

# keeper_write CELL [TEXT]: it has the bucket photos, and puts in a transaction
keeper_write() {
	site_program "$1" <<-EOF
		#include <cell/blob.h>
		#include <string.h>
		[[blob::bucket("photos", readers = ["$1-printer"], database = "raft")]];
		struct [[cell::message]] line { const char *text; };
		${2:-}

		[[cell::handler, db::atomic]] static int put(struct cell_call *call, const struct line *in)
		{
			int err = photos_put(call, in->text, "$1", strlen("$1"), NULL);

			return strcmp(in->text, "failed") == 0 ? CELL_INTERNAL : err;
		}
		[[cell::handler]] static int get(struct cell_call *call, const struct line *in, struct line *out)
		{
			struct cell_blob object;
			int err = photos_get(call, in->text, &object);

			out->text = err ? "" : (const char *)object.data;
			return err;
		}
		[[cell::handler]] static int sign(struct cell_call *call, const struct line *in, struct line *out)
		{
			return photos_url(call, in->text, NULL, &out->text);
		}
	EOF
}

# guest_write CELL OWNER: it only uses the bucket
guest_write() {
	keeper_write "$1"
	sed -i "s/readers = .*\"raft\"/of = \"$2\"/" "$1/$1.c"
}

is_denied() {
	run ! "$@"
	[[ $output == *'has no bucket photos with'* ]]
}

is_kept_by() { until_so 60 prints "$1 $1-printer" eval "cell blob --json | jq -r '.buckets[] | [.program, .readers[]] | join(\" \")'"; }

@test "a bucket moves to another cell while both serve, through a rollback and an undo" {
	local address
	site_start
	site_cells shop album
	keeper_write shop
	guest_write album shop
	site_build
	site_deploy
	shop Put 7/a
	address=$(text Sign 7/a)

	# The new cell fails.
	guest_write shop album
	keeper_write album '[[cell::start]] int fail(struct cell_call *call)
		{
			return photos_stat(call, "7/a", &(struct cell_blob){ 0 }) ? 0 : cell_refuse(call, CELL_INTERNAL, "not here");
		}'
	site_build
	run ! site_deploy
	grep -o '\[renamed\] bucket.shop/photos = album/photos' <<<"$output" >>site.app
	run ! site_deploy
	[[ $output == *'not here'* ]]
	is_kept_by shop
	until_so 60 prints shop text Get 7/a

	# Both cells serve, until the old one has its new version. That comes last.
	keeper_write album
	site_build
	sed -i 's/^wait.*/wait = 3s/' shop/shop.cell
	site_deploy 3>&- &
	until_so 60 prints shop eval 'at=album text Get 7/a'
	until_so 10 shop Put 7/b
	wait $!
	[ "$(at=album text Get 7/b)" = shop ]
	is_kept_by album
	is_denied shop Get 7/a
	is_denied shop Put 7/c
	[ "$(type_at "$address")" = application/octet-stream ]
	at=album shop Put 7/d
	at=album run ! shop Put failed
	at=album run -3 shop Get failed
	cell health

	site_undo
	is_kept_by shop
	[ "$(text Get 7/d)" = album ]
	at=album is_denied shop Get 7/a
	cell health

	# The old name gives no access either.
	guest_write shop shop
	site_build
	site_deploy
	is_denied shop Get 7/a
}

@test "a bucket does not move to another database, or away from its subjects" {
	site_start
	keeper_write shop
	site_build
	site_deploy
	site_cells album
	site_add renamed 'bucket.shop/photos = album/photos'

	keeper_write album 'struct [[db::table]] note { [[db::key]] int64_t id; };'
	sed -i 's/, database = "raft"//' album/album.c
	site_build
	run -1 site_deploy --check
	[[ $output == *'shop and album must have the same database and mode'* ]]

	rm -r album
	keeper_write album
	sed -i 's|"photos",|& subject = "shop/member",|' album/album.c
	site_build
	run -1 site_deploy --check
	[[ $output == *'subject = "STORE/KIND"'* ]]
}

@test "a bucket of SQLite does not move" {
	site_start
	for one in shop album; do
		keeper_write "$one"
		sed -i 's/"raft"/"sqlite"/; s/, db::atomic//' "$one/$one.c"
	done
	site_cells shop album
	site_build
	site_cells shop
	site_deploy
	site_cells album
	site_add renamed 'bucket.shop/photos = album/photos'
	run -1 site_deploy --check
	[[ $output == *'moves only if shop is renamed'* ]]
}

@test "on three servers, a local bucket that moves keeps its node" {
	site_start 3
	for one in shop album; do
		keeper_write "$one" 'struct [[db::table]] note { [[db::key]] int64_t id; };'
		sed -i 's/, database = "raft"//' "$one/$one.c"
	done
	site_cells shop album
	site_build
	site_cells shop
	site_deploy --node "${name[2]}"
	mesh_on 2 shop Put 7/a
	site_cells album
	site_add renamed 'bucket.shop/photos = album/photos'

	run ! site_deploy --node "${name[3]}"
	[[ $output == *"has its data on ${name[2]}, but album runs on ${name[3]}"* ]]
	site_deploy
	[ "$(at=album mesh_on 2 text Get 7/a)" = shop ]
	[ "$(cell blob get album/photos 7/a)" = shop ]
	until_so 60 cell -q health --mesh
}

@test "a renamed bucket does not start empty where blob is too old" {
	local hook='#include <cell/hook.h>
		static bool is_attach(const struct cell_hook *, struct cell_call *, const struct cell_outgoing *it)
		{
			return strcmp(it->method->name, "Attach") == 0;
		}
		static int refuse(const struct cell_hook *, struct cell_call *, struct cell_outgoing *) { return CELL_UNIMPLEMENTED; }
		static const struct cell_hook old = { CELL_HOOK_RECORD, .wants = is_attach, .around = refuse };
		CELL_LINK_HOOK(old_link, old);'
	site_start
	shop_build photos "$hook"
	site_deploy
	shop Put 7/a
	shop_build images "$hook"
	site_add renamed 'bucket.photos = images'
	run ! site_deploy
	[[ $output == *'too old to find it; upgrade Cell here'* ]]
}

@test "a removed bucket keeps its objects in good health, until they are deleted" {
	site_start
	site_cells shop album
	site_program album <<-EOF
		#include <cell/blob.h>
		[[blob::bucket("films")]];

		[[cell::handler]]
		static int fill(struct cell_call *call)
		{
			int err = 0;

			for (int i = 0; !err && i < 101; i++)
				err = films_put(call, cell_arena_printf(cell_arena(call), "%d", i), "", 0, NULL);
			return err;
		}
	EOF
	shop_build photos '[[blob::bucket("scans")]];'
	site_deploy
	shop Put 7/a
	echo scan | cell blob put shop/scans one
	cell call --timeout 5m album Fill

	site_cells shop
	shop_build photos
	site_deploy
	cell blob collect
	[ "$(cell blob get shop/scans one)" = scan ]
	run -0 cell app show site
	[[ $output =~ shop/scans\ +'1 object' && $output =~ album/films\ +'101 objects' ]]
	cell health blob

	cell app delete site bucket shop/scans
	cell app delete site bucket album/films
	[ "$(buckets)" = 'photos 1 ["printer"]' ]
	[ "$(cell blob collect --json | jq .objects)" = 102 ]
}
