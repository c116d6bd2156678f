#!/usr/bin/env bats
# Buckets in releases, plans and placement.
# shellcheck disable=SC2154,SC2016 # the helpers set them; $ is sed's last line

load suite
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() { skip_if_sanitized; }
teardown() { mesh_stop; }

photos() { bucket photos '[.max_bytes, .readers, .writers]'; }

@test "limits and grants go back with the release" {
	mesh_up 1
	album_build
	cell deploy . --wait 10ms
	put a mine
	first=$(photos)
	album_build 's/"1M", readers/"2M", writers/; s/films/clips/g; s/"clips"/&, readers = ["guest"]/'
	[ "$(photos)" = "$first" ]
	run -0 cell deploy . --plan
	[[ $output == *'bucket clips'*'bucket films'* && $output != *'not compared'* ]]
	cell deploy . --detach --strategy canary --wait 1h
	until_so 60 prints '["guest"]' bucket clips .readers
	[ "$(photos)" = '[2097152,["guest"],["guest"]]' ]
	[ "$(bucket films .is_undeclared)" = false ]
	echo clip | cell blob put album/clips one

	cell rollout undo album
	until_so 60 prints "$first" photos
	[ "$(bucket clips .readers)" = '[]' ]
	# An instance of the rejected version may still be starting.
	cell call blob Declare '{"program": "album", "name": "photos", "database": "celldb"}'
	[ "$(photos)" = "$first" ]

	cell deploy . --strategy rolling --wait 10ms
	until_so 60 prints '[2097152,[],["guest"]]' photos
	album_build 's/, readers = ."guest".//'
	cell deploy . --wait 10ms --accept bucket.clips
	refused 'guest may write bucket photos' cell rollout undo album

	cell forget album
	album_run
	[ "$(photos)" = "$first" ]
}

@test "a deploy cannot begin to seal the names of a bucket, but can add one that does" {
	sealed='subject = "shop/customer", seal_names = true'
	# shellcheck disable=SC2034 # for album_build
	uses='security = app\n'
	mesh_up 1
	album_build
	cell deploy . --wait 10ms
	put a mine
	album_build "s|bucket(\"photos\"|&, $sealed|"
	refused 'seal_names cannot change' cell deploy . --wait 10ms
	[ "$(get a)" = mine ]
	until_so 60 cell health

	album_build "\$a [[blob::bucket(\"papers\", $sealed)]];"
	cell deploy . --wait 10ms
	echo text | cell blob put album/papers 7/name
	cell rollout undo album --accept bucket.papers
	until_so 60 prints true bucket papers .is_undeclared
	[ "$(cell blob get album/papers 7/name)" = text ]
}

@test "buckets stay on servers, and local names on one of them" {
	servers_start 2
	mesh_up 3 "deployers = ${name[1]}"
	mesh_join 3
	mesh_wait 3
	servers_at 1
	album_build
	run -0 cell deploy . --instances 3 --wait 10ms
	[[ $output == *"${name[3]} is left out: it is no server"* ]]
	[ -z "$(mesh_on 3 node_pids album)" ]

	put a mine
	cell forget album
	cell db rename album gallery
	[ "$(mesh_on 2 cell db count gallery/cell_blobs)" = 3 ]
	album_build '' gallery
	cell deploy . --node "${name[2]}" --wait 10ms
	[ "$(program=gallery mesh_on 2 get a)" = mine ]
	run -0 cell deploy . --instances 2
	[[ $output == *'stays tied'* ]]

	album_build '$a struct [[db::table(replicate = "gossip")]] note { [[db::key]] uint64_t id; };' diary
	refused 'each node would have its own rows' cell deploy . --instances 2
}

@test "a deploy tells of the missing packages for images and mail" {
	local partial=$BATS_TEST_TMPDIR/build
	mesh_up 1
	album_build '$a [[image::variant("thumb", of = "photos", width = 9)]];'
	echo 'mail = app' >>album.cell
	mesh_down 1
	mkdir "$partial"
	cp -a "$CELL_BUILD"/{bin,lib,cells} "$partial"
	rm -r "$partial"/cells/{image,mail}
	PATH=$partial/bin:$PATH mesh_again 1
	run -0 cell deploy . --plan
	[[ $output == *'install the package cell-image'*'install the package cell-mail'* ]]
	refused 'it lacks the cell image' cell deploy .
}
