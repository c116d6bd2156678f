/* `cell build` writes this file of a project when it has passed. A deploy reads its time. */
#pragma once

/* Its text is its own time, as SECONDS.NANOSECONDS. They differ in a copy with new times. */
#define BUILD_STAMP_FORMAT "%lld.%09ld\n"
#define BUILD_STAMP        ".cell/state/built"

/* A build step of cell.mk lists here the files that it has read, one on each line. */
#define BUILD_STEP_SOURCES "build/.step-sources"
