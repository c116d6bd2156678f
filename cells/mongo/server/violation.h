/* Why a validator has refused a document. Pure. */
#pragma once

#include <bson/bson.h>

#define VIOLATION_SIZE 160

/*
 * Describe the first broken rule in the errInfo at INFO: "field 'age' breaks the rule
 * minimum". It shows no value. False if the server names no field.
 */
bool violation_print(char out[static VIOLATION_SIZE], const bson_iter_t *info);
