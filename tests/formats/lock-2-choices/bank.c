/* The release 6069827f wrote the locks beside this file. */
struct [[events::aggregate]] account { int64_t cents; };
