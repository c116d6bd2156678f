/* Finds the imports of a .proto file. It does not judge the text: protoc does. */
#pragma once

/* The next import from *AT on, or NULL. Advances *AT. The name belongs to the gen_run(). */
const char *import_next(const char **at);
