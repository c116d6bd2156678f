/* The limits of documents. cell-collab(8) states them. */
#pragma once

/* A whole document must fit into one message, and into one commit. */
#define DOCUMENT_BYTES_MAX (8u << 20)
#define MESSAGE_BYTES_MAX  (DOCUMENT_BYTES_MAX + 1024)
/* An envelope is a third larger than its content. */
#define SEALED_BYTES_MAX (5u << 20)
#define KIND_MAX         64
#define ID_MAX           200

/* Each loaded document is a process, and each open one a task. */
#define WORKERS_MAX   512
#define DOCUMENTS_MAX 1500
/* The stored size of all loaded ones. In yrs, small edits take 30 times as much. */
#define LOADED_BYTES_MAX (64u << 20)
/* With the tasks of documents, they stay below CELL_WAITING_HANDLERS_MAX. */
#define SESSIONS_MAX 2000

/* Messages that wait for one client, and for all of them. */
#define BACKLOG_BYTES_MAX  (DOCUMENT_BYTES_MAX + (4u << 20))
#define BACKLOGS_BYTES_MAX (256u << 20)
/* A document reads no messages while so many wait for it. */
#define QUEUE_BYTES_MAX (256u << 10)

#define EDIT_ID_SIZE 16
#define EDIT_IDS_MAX 1024
