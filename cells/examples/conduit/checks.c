#include "checks.h"

#include <cell/faults.h>

/* The rules give these structs the functions mailbox_check() and new_password_check(). */
struct [[cell::message]] mailbox {
	[[validate::email]] const char *email;
};

struct [[cell::message]] new_password {
	[[cell::secret, validate::characters(8, 200)]] const char *password;
};

int check_filled(struct cell_call *call, const char *field, const char *text)
{
	if (text[0] == '\0')
		return cell_refuse_field(call, CELL_INVALID_ARGUMENT, field, "can't be blank");
	return 0;
}

int check_email(struct cell_call *call, const char *email)
{
	int err = check_filled(call, "email", email);

	if (err)
		return err;
	if (mailbox_check(call, &(struct mailbox){ .email = email }) != 0)
		return cell_refuse_field(call, CELL_INVALID_ARGUMENT, "email", "is invalid");
	return 0;
}

int check_new_password(struct cell_call *call, const char *password)
{
	int err = check_filled(call, "password", password);

	if (err)
		return err;
	return new_password_check(call, &(struct new_password){ .password = password });
}
