/* proto/node_files.proto: the resolver has a sandbox, so it reaches these files through us.
 */
#pragma once

#include "../cellcore/rpc.h"

int order_list_files(struct order_call *call);
int order_read_file(struct order_call *call);
int order_write_file(struct order_call *call);
