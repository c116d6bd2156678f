#!/usr/bin/env bats
# Projects that were set up for the first release still build.

libs() { echo "$CELL_BUILD/lib/libcell.a" -lev $(pkg-config --libs libprotobuf-c libsodium inih) -lm -lpthread; }

@test "a project's own copy of a well-known type links, in any order of include folders" {
	cd "$BATS_TEST_TMPDIR"
	mkdir gen
	cat >trip.proto <<-'END'
		syntax = "proto3";
		package trip.v1;
		import "google/protobuf/duration.proto";
		import "google/protobuf/timestamp.proto";
		message Trip { google.protobuf.Duration took = 1; google.protobuf.Timestamp began = 2; }
	END
	cat >main.c <<-'END'
		#include "google/protobuf/duration.cell.h"
		#include "trip.cell.h"
		#include "google/protobuf/duration.cell.h"
		int main(void)
		{
			struct trip_trip trip = { .took = &(struct protobuf_duration){ .seconds = 7 } };
			uint8_t bytes[64];

			return trip_trip_type.encode(&trip, bytes) - bytes == 4 && bytes[3] == 7 ? 0 : 1;
		}
	END
	protoc --cell_out=gen trip.proto google/protobuf/duration.proto
	for order in "-I$CELL_BUILD/gen -Igen" "-Igen -I$CELL_BUILD/gen"; do
		# shellcheck disable=SC2086 # words
		cc -std=gnu2x -Wpedantic -Werror $(grep -o -e '-fsanitize=[a-z]*' "$CELL_BUILD/flags") \
			-I"$CELL_BUILD/include" $order main.c gen/*.c gen/google/protobuf/*.c $(libs)
		./a.out
	done
}
