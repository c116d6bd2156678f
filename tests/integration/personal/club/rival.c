/* Another program that uses the topics of club.c, each in a wrong way. */
#include <cell/personal_message.h>

[[cell::service("rival")]];

struct [[cell::message, stream::topic("people", key = id)]] unmarked {
	uint64_t id;
	const char *name;
};

[[cell::handler]]
static int tell(struct cell_call *call, const struct unmarked *in)
{
	return unmarked_publish(call, in);
}

struct [[cell::message, stream::topic("patients"),
	 security::subject(id, of = "rival/patient")]] patient {
	const char *id;
};

[[cell::handler]]
static int treat(struct cell_call *call, const struct patient *in)
{
	return patient_publish(call, in);
}

[[stream::subscribe("patients", group = "keep")]]
static int keep(struct cell_call *, const struct patient *)
{
	return 0;
}

/* The linker's --wrap puts this in. Like an older libcell, it opens nothing. */
int open_nothing(struct cell_call *,
		 struct cell_bytes *) __asm__("__wrap_cell_personal_open_message");
int open_nothing(struct cell_call *, struct cell_bytes *)
{
	return 0;
}

[[stream::subscribe("people", group = "old", retries = 0)]]
static int hear(struct cell_call *, const struct unmarked *)
{
	return 0;
}
