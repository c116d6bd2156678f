#!/usr/bin/env bats
# Variants of uploaded images. Pillow and libheif write the originals. Pillow reads the results.
# shellcheck disable=SC2154 # the helpers set $dir and $url

load ../blob/links
load ../s3/server

pictures() { /usr/bin/python3 "$BATS_TEST_DIRNAME/pictures.py" "$@"; }
album_run() { MANIFEST='[uses]\nblob = app macro\nimage = macro\ncelldb = app macro' http_app album "$1"; }

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	album_run "$BATS_TEST_DIRNAME/album.c"
	cd "$dir" || return
	pictures
	heif-enc -o phone.heic wide.png
	heif-enc --avif -o phone.avif wide.png
}

teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	cd "$dir" || return
}

teardown() {
	[ -z "${s3_pid:-}" ] || s3_stop
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cell image --json
}

# link KIND NAME
link() { http_get "/links/$2" -f | jq -er ".$1"; }
# put FILE [NAME]
put() { http_get "$(link upload "${2:-$1}")" -fT "$1"; }
# is VARIANT NAME DESCRIPTION: it stays in the file "got"
is() {
	http_get "$(link "$1" "$2")" -fo got
	diff <(pictures got) - <<<"$3"
}
total() { cell image --json | jq "[.variants[].$1] | add"; }
n_kept() { find "$CELL_STATEDIR/blob.shipped/variants" -type f | wc -l; }

@test "each format gives a variant of the declared size, and none grows" {
	for file in wide.{jpg,png,webp,gif} phone.{heic,avif} open-{plain,progressive}.jpg cmyk.jpg; do
		put "$file"
		is thumb "$file" 'WEBP 320x160 f00'
	done
	http_get /thumbs/cmyk.jpg | jq -r .data | base64 -d | cmp - got
	[ "$(http_get "$(link icon wide.gif)" -o got -w '%{content_type}')" = image/png ]
	put clear.png
	is avatar clear.png 'JPEG 10x10 fff'
	put deep.png
	is thumb deep.png 'WEBP 10x10 000'
}

@test "a photo is turned upright, and loses its location" {
	grep -q at-home turned.jpg
	put turned.jpg
	for case in 'thumb WEBP 320x640' 'avatar JPEG 64x64' 'icon PNG 15x30'; do
		is "${case%% *}" turned.jpg "${case#* } 00f"
		run -1 grep at-home got
	done
}

@test "a colour profile counts only if it fits the pixels" {
	for case in 'swapped.jpg WEBP 320x160 00f' 'grey.jpg WEBP 10x10 fff' 'coloured.jpg WEBP 320x160 f00'; do
		put "${case%% *}"
		is thumb "${case%% *}" "${case#* }"
	done
}

@test "many requests at once make one variant, and it is kept" {
	put wide.png wanted
	before=$(total made)
	path=$(link thumb wanted)
	http_get "$path#[1-20]" -f --no-progress-meter --parallel --parallel-immediate -o 'copy#1'
	cmp copy1 copy20
	cell -q retire blob
	http_get "$path" | cmp - copy1
	[ "$(total made)" = $((before + 1)) ]
}

@test "other formats, damage and too many pixels are refused, each once" {
	echo '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>' >drawing.png
	: >empty
	printf '\0\0\0\20ftypisom\0\0\0\0' >film
	for suffix in heic avif; do head -c -100 phone.$suffix >cut.$suffix; done
	for case in {wide.tiff,film}' not a JPEG' 'drawing.png is an SVG' 'empty is empty' \
		{cut.{jpg,heic,avif},short-{plain,progressive,of-scan}.jpg}' is damaged' \
		'huge.png 20000 x 20000 pixels'; do
		put "${case%% *}"
		run -0 http_get "$(link thumb "${case%% *}")"
		echo "$output"
		[[ $output == *422*"${case#* }"* ]]
	done
	[ "$(http_code /thumbs/huge.png)" = 400 ]
	[ "$(total refused)" = 11 ]
	cell health blob
}

@test "an end marker or zeros do not hide that half of a JPEG is missing" {
	for name in half-{plain,progressive}-{ended,zeros,both}.jpg scans-{1,4,coarse}.jpg; do
		put "$name"
		[[ $(http_get "$(link thumb "$name")") == *422*'is damaged'* ]]
	done
	for name in whole-{padded,open-padded,with-film,flat,open-flat,rough}.jpg progressive.jpg; do
		put "$name"
		is thumb "$name" 'WEBP 320x160 f00'
	done
}

@test "a cut JPEG with arithmetic coding is refused" {
	put arithmetic.jpg
	[[ $(http_get "$(link thumb arithmetic.jpg)") == *422*'arithmetic coding'* ]]
}

@test "a variant of an earlier release is made again" {
	rm -rf "$CELL_STATEDIR/blob.shipped/variants"
	put wide.jpg earlier
	is thumb earlier 'WEBP 320x160 f00'
	kept=$(echo "$CELL_STATEDIR"/blob.shipped/variants/*/*)
	cp "$kept" "${kept%.*}"
	mv "$kept" "${kept%.*}.2"
	before=$(total made)
	is thumb earlier 'WEBP 320x160 f00'
	[ "$(total made)" = $((before + 1)) ]
	cell blob delete album/photos earlier
	cell blob collect
	[ "$(n_kept)" = 0 ]
}

@test "a refusal by an earlier release does not last" {
	rm -rf "$CELL_STATEDIR/blob.shipped/variants"
	is thumb phone.heic 'WEBP 320x160 f00'
	kept=$(echo "$CELL_STATEDIR"/blob.shipped/variants/*/*)
	rm "$kept"
	echo 'HEIC is not supported' >"$kept.refused"
	is thumb phone.heic 'WEBP 320x160 f00'
}

@test "a variant follows its original, and is collected with it" {
	before=$(n_kept)
	put wide.png changing
	is icon changing 'PNG 60x30 f00'
	put turned.jpg changing
	is icon changing 'PNG 15x30 00f'
	cell blob delete album/photos changing
	[ "$(http_code "$(link icon changing)")" = 404 ]
	cell blob collect
	[ "$(n_kept)" = "$before" ]
}

@test "a damaged variant is made again" {
	rm -r "$CELL_STATEDIR/blob.shipped/variants"
	http_get "$(link thumb wide.png)" -fo whole
	# With the condition, the door borrows the file.
	for header in 'Accept: */*' 'If-None-Match: "other"'; do
		printf X | dd conv=notrunc status=none of="$(echo "$CELL_STATEDIR"/blob.shipped/variants/*/*)"
		http_get "$(link thumb wide.png)" -fH "$header" | cmp - whole
	done
	grep -r variant_damaged "$CELL_RUNDIR/log"
}

@test "a request after a delete does not share the answer of one before it" {
	put wide.png slow
	is icon slow 'PNG 60x30 f00'
	address=$(link thumb slow) pid=$(program_pid image)
	kill -STOP "$pid"
	ask "$address"
	early=$socket
	# Each later request shows that the one before it has arrived.
	http_code "$(link icon slow)"
	cell blob delete album/photos slow
	ask "$address"
	http_code "$(link icon slow)"
	kill -CONT "$pid"
	[ "$(status_on "$early") $(status_on "$socket")" = '200 404' ]
}

@test "the health says when variants cannot be made" {
	put wide.png waiting
	cell -q disable image
	[ "$(http_code "$(link thumb waiting)")" = 503 ]
	run ! cell health blob
	[[ $output == *'variant thumb'*image* ]]
	cell -q enable image
	is thumb waiting 'WEBP 320x160 f00'
	cell health blob
}

@test "a variant follows its declaration" {
	sed 's/width = 320/width = 100/' "$BATS_TEST_DIRNAME/album.c" >narrow.c
	cell -q retire album
	album_run "$dir/narrow.c"
	is thumb wide.jpg 'WEBP 100x50 f00'
}

@test "an original on S3 gives a variant, and those that wait hold no request there" {
	s3_start
	cell -q secret set s3 --cell blob <<<ada:sesame
	cell blob s3 --secret s3 "$bucket/a"
	cell blob collect
	put wide.png far
	cmp wide.png "$s3"/bucket/a/contents/*
	is icon far 'PNG 60x30 f00'
	before=$(n_kept)
	cell blob delete album/photos far
	cell blob collect
	[ "$(s3_count a)" = 0 ]
	[ "$(n_kept)" -lt "$before" ]

	# A small original would fit into the buffers.
	head -c 4M /dev/zero >zeros
	for i in 1 2 3; do put zeros "zeros$i"; done
	pid=$(program_pid image) sockets=()
	kill -STOP "$pid"
	for address in $(link 'thumb, .avatar, .icon' 'zeros[1-3]'); do
		ask "$address"
		sockets+=("$socket")
	done
	http_get "$(link original zeros1)" -o got
	n_running=$(cell egress --json | jq '.callers[0].running')
	kill -CONT "$pid"
	# Four conversions, the download and a check of S3 may run.
	[ "$n_running" -le 6 ]
	for socket in "${sockets[@]}"; do [ "$(status_on "$socket")" = 422 ]; done
}
