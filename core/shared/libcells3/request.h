/* One request to S3, with its retries. It waits, and has the errors of <cell/internal/s3.h>.
 */
#pragma once

#include "protocol.h"

struct s3_reply {
	struct egress_reply http;
	const struct xml_element *xml; /* NULL unless a root was asked for */
	bool is_repeated;              /* an earlier try may have had its effect */
};

/* ROOT is the element that the body must have, or NULL. *REPLY is also set after an error. */
int s3_send(struct cell_call *call, const struct s3 *s3, const struct s3_request *request,
	    const char *root, struct s3_reply *reply);

/* Fail because the server's reply has no valid WHAT. */
int s3_reply_lacks(struct cell_call *call, const struct s3 *s3, const char *what);
