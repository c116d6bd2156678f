/* Finds the tokens and the imports of a .proto file. It does not judge the text: protoc does.
 */
#pragma once

/* The start of the next word, string or sign from *AT on. Moves *AT to its end. */
const char *token_next(const char **at);

/* The content of the string at *AT, joined with the strings that follow it. Advances *AT. */
const char *strings_take(const char **at);

/* The next import from *AT on, or NULL. Advances *AT. The name belongs to the gen_run(). */
const char *import_next(const char **at);
