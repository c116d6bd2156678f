/* The service of proto/topics_backup.proto. */
#pragma once

struct cell_call;
struct stream;

int backup_serve(struct stream *self, struct cell_call *call);

/* A publish is stored: wait while a backup holds the publishers. */
int backup_await_release(struct stream *self, struct cell_call *call);
