/*
 * Contents on an S3 server, as PATH/contents/ID. Functions with a call may wait, and return 0
 * or an error with its text in the call. Results live in the call.
 */
#pragma once

#include "../content.h"
#include "../state.h"

#include "blob_s3.cell.h"

#include <cell/internal/s3.h>
#include <limits.h>

#define CONTENTS_PREFIX "contents/"

/* ---- setting.c ---- */

/* Its URL is "" if the node has none. */
int s3_setting_read(const struct blob *blob, struct cell_call *call,
		    struct blob_s3_setting *ret);
int s3_setting_write(const struct blob *blob, struct cell_call *call,
		     const struct blob_s3_setting *setting);

/* The location of SETTING, with its key. */
int s3_setting_open(struct cell_call *call, const struct blob_s3_setting *setting,
		    struct s3 *ret);

/* ---- store.c ---- */

extern const struct content_store s3_store;

/* Whether S3 has CONTENT, with the right size. */
int s3_has(struct cell_call *call, const struct s3 *s3, const struct blob_content *content,
	   bool *ret_has);

/* A content counts as lost from a failed read until a whole one. */
bool s3_is_lost(const struct blob *blob, const char *id);
void s3_mark_lost(struct blob *blob, const char *id, bool is_lost);

/* Abort the uploads whose writers have died. */
int s3_drop_unfinished(const struct blob *blob, struct cell_call *call, const struct s3 *s3);

/* ---- check.c ---- */

/* Try the server, and compare the settings of the peers. The health shows an error. */
int s3_health_check(struct blob *blob, struct cell_call *call);

/* Read all objects on S3, to find the lost ones. */
int s3_verify(struct blob *blob, struct cell_call *call);

/* ---- rpc.c ---- */

extern const struct blob_s3_handlers blob_s3_rpc;
