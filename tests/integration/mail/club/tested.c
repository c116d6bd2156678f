/* A test of the club that reads its mail. */
#include "club.c"

#include <assert.h>
#include <cell/mail.h>

int main(void)
{
	struct cell_call *call = cell_open("tested");
	const struct member tom = { .address = "tom@example.org", .name = "Tom" };
	const struct mail_message more = {
		.n_cc = 1,
		.cc = &(struct mail_address){ .address = "board@example.org" },
		.n_attachments = 1,
		.attachments = &(struct mail_attachment){ .name = "rules.txt" },
	};
	const struct welcome welcome = { .name = "Tim", .has_locker = true, .locker = 7 };
	struct mail_message got;

	assert(join(call, &tom) == 0);
	assert(mail_take(call, tom.address, 0, &got) == 0);
	assert(strcmp(got.subject, "Welcome, Tom") == 0);
	assert(mail_take(call, tom.address, 0, &got) == CELL_NOT_FOUND);

	assert(welcome_send_with(call, "Tim <tim@example.org>", &welcome, &more) == 0);
	assert(mail_take(call, "board@example.org", 0, &got) == 0);
	assert(strcmp(got.to[0].name, "Tim") == 0 && got.n_attachments == 1);
	assert(strstr(got.text, "Locker: 7\n"));
	return cell_exit(call, 0);
}
