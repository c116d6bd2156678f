/*
 * Puts into a table of dqlite's leader, by its wire protocol. dqlite has one writer at a
 * time, and refuses a second connection's write meanwhile. So all clients share one
 * connection, on which their requests wait in order.
 */
#include "bench.h"
#include "kv_load.h"

#include <cell/bytes.h>
#include <cell/internal/fd.h>
#include <cell/internal/list.h>
#include <ev.h>
#include <netinet/tcp.h>
#include <string.h>

#define CREATE                                                                                 \
	"CREATE TABLE IF NOT EXISTS pair (name TEXT PRIMARY KEY, serial INTEGER, value BLOB) " \
	"WITHOUT ROWID"
#define PUT                                                                                  \
	"INSERT INTO pair VALUES (?, ?, ?) ON CONFLICT (name) "                              \
	"DO UPDATE SET serial = excluded.serial, value = excluded.value"

/* Every field is padded to whole words. A message begins with one: its words, and its type.
 */
#define WORD 8

enum { REQUEST_OPEN = 3, REQUEST_PREPARE = 4, REQUEST_EXEC = 5, REQUEST_EXEC_SQL = 8 };
enum { RESPONSE_FAILURE = 0 };
enum { TYPE_INTEGER = 1, TYPE_TEXT = 3, TYPE_BLOB = 4 };

struct waiter {
	struct list node;
	struct cell_event answered;
};

static int fd;
static uint64_t statement; /* the ids of the database and of PUT */
static struct list waiters;
static ev_io readable;

static struct cell_writer message_begin(void)
{
	static uint8_t bytes[LOAD_VALUE_MAX + 1024];

	return cell_writer(bytes + WORD, sizeof bytes - WORD);
}

static void write_padded(struct cell_writer *body, const void *bytes, size_t len)
{
	static const uint8_t zeros[WORD];

	cell_write_bytes(body, bytes, len);
	cell_write_bytes(body, zeros, -len % WORD);
}

static void write_text(struct cell_writer *body, const char *text)
{
	write_padded(body, text, strlen(text) + 1);
}

static void message_send(uint8_t type, const struct cell_writer *body)
{
	uint8_t *head = message_begin().at - WORD;
	size_t len = (size_t)(body->at - head);

	cell_store_u64(head, (uint64_t)type << 32 | (len / WORD - 1));
	if (fd_write_all(fd, head, len) < 0)
		bench_die("writing to dqlite failed");
}

/* The first word of the next answer. It blocks only inside an answer, which comes whole. */
static uint64_t answer_read(void)
{
	uint8_t bytes[1024] = { 0 };
	ssize_t len = 0;

	if (fd_read_all(fd, bytes, 2 * WORD) == 2 * WORD)
		len = ((ssize_t)cell_load_u32(bytes) + 1) * WORD;
	if (len < 2 * WORD || len >= (ssize_t)sizeof bytes ||
	    fd_read_all(fd, bytes + 2 * WORD, (size_t)len - 2 * WORD) != len - 2 * WORD)
		bench_die("dqlite has closed the connection, or its answer is too long");
	if (bytes[4] == RESPONSE_FAILURE)
		bench_die("dqlite: %s", bytes + 2 * WORD);
	return cell_load_u64(bytes + WORD);
}

static uint64_t ask_about(uint8_t type, uint32_t database, const char *sql)
{
	struct cell_writer body = message_begin();

	cell_write_u64(&body, database);
	write_text(&body, sql);
	message_send(type, &body);
	return answer_read();
}

static void on_readable(struct ev_loop *, ev_io *, int)
{
	struct waiter *first = list_first(&waiters, struct waiter, node);

	(void)answer_read();
	cell_assert(first);
	list_unlink(&first->node);
	cell_event_set(&first->answered);
}

void dqlite_use(struct cell_call *root, const char *address)
{
	static const uint8_t version[WORD] = { 1 };
	struct sockaddr_in to = load_address(address);
	struct cell_writer body = message_begin();
	uint32_t database;

	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof to) < 0 ||
	    fd_write_all(fd, version, WORD) < 0)
		bench_die("dqlite at %s: %s", address, strerror(errno));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	write_text(&body, "bench");
	cell_write_u64(&body, 0);
	write_text(&body, "volatile");
	message_send(REQUEST_OPEN, &body);
	database = (uint32_t)answer_read();
	(void)ask_about(REQUEST_EXEC_SQL, database, CREATE);
	statement = ask_about(REQUEST_PREPARE, database, PUT);
	list_init(&waiters);
	ev_io_init(&readable, on_readable, fd, EV_READ);
	ev_io_start(cell_loop_ev(root), &readable);
}

int dqlite_call(struct cell_call *call, const struct load_request *request)
{
	static const uint8_t types[] = { 3, TYPE_TEXT, TYPE_INTEGER, TYPE_BLOB };
	struct cell_writer body = message_begin();
	struct waiter waiter = { 0 };

	cell_write_u64(&body, statement);
	write_padded(&body, types, sizeof types);
	write_text(&body, request->key);
	cell_write_u64(&body, request->serial);
	cell_write_u64(&body, request->value_bytes);
	write_padded(&body, request->value, request->value_bytes);
	message_send(REQUEST_EXEC, &body);
	list_append(&waiters, &waiter.node);
	if (cell_event_wait(call, &waiter.answered))
		bench_die("dqlite gives no answer");
	return 0;
}
