/*
 * What this node lets run: releases that a deployer has signed, and the bundles that they
 * name. These functions wait. All but admit_fetch() need the agent's lock.
 */
#pragma once

#include "../nucleus.h"

struct core_deployers;

/* Take the encoded deployment BYTES, unless this node has a newer one. The error is in CALL.
 */
int admit_deployment(struct nucleus *nucleus, struct cell_call *call,
		     struct cell_bytes bytes);

/* Accept HOLDING's newest release if one of DEPLOYERS has signed it, and store what is new.
 */
void admit_release(struct holding *holding, struct cell_call *call,
		   const struct core_deployers *deployers);

/* Tell cellcore which revisions of HOLDING may start, if that has changed. */
void admit_tell(struct holding *holding, struct cell_call *call);

/* Get the bundle of the revision NUMBER from the registry, check it, and load it. */
void admit_fetch(struct holding *holding, struct cell_call *call, uint64_t number);
