/* Passes a member's data through each place that stores messages. */
#include <cell/events.h>
#include <cell/jobs.h>
#include <cell/outbox.h>
#include <ctype.h>
#include <stdio.h>

[[cell::service("club")]];

struct [[cell::message, security::subject(id, of = "club/member")]] guest {
	uint64_t id;
	[[security::pii]] const char *name;
};

struct [[cell::message]] address {
	const char *country;
	size_t n_lines;
	[[security::pii]] const char *const *lines;
};

struct [[cell::message, stream::topic("people", key = id),
	 security::subject(id, of = "club/member")]] person {
	uint64_t id;
	[[security::pii]] const char *name;
	[[security::pii]] const char *email;
	struct address home;
	size_t n_guests;
	const struct guest *guests;
};

/* The log gets capitals, so a search for the data in small letters does not find them. */
static int show(const char *place, uint64_t id, const char *text)
{
	char capitals[200] = "";

	for (size_t i = 0; text[i] && i + 1 < sizeof capitals; i++)
		capitals[i] = (char)toupper((unsigned char)text[i]);
	(void)fprintf(stderr, "got:%s:%d:%s;\n", place, (int)id, capitals);
	return 0;
}

/* ---- topics ---- */

[[stream::subscribe("people", group = "greet", retries = 0)]]
static int greet(struct cell_call *call, const struct person *in)
{
	(void)call;
	for (size_t i = 0; i < in->home.n_lines; i++)
		(void)show(in->home.country, i, in->home.lines[i]);
	for (size_t i = 0; i < in->n_guests; i++)
		(void)show("guest", in->guests[i].id, in->guests[i].name);
	return show("topic", in->id, in->name);
}

/* It has other numbers than the topic. */
struct [[cell::message]] named {
	[[security::pii]] const char *name;
	uint64_t id;
};

[[stream::subscribe("people", group = "picky", retries = 0)]]
static int picky(struct cell_call *call, const struct named *in)
{
	(void)show("picky", in->id, in->name);
	return *in->name ? cell_refuse(call, CELL_NOT_FOUND, "who is %s?", in->name) : 0;
}

struct [[cell::message, db::table, stream::topic("cards", seal = true)]] card {
	[[db::key]] uint64_t id;
	[[db::encrypted]] const char *code;
	[[db::encrypted]] uint32_t pin;
};

[[stream::subscribe("cards", group = "print")]]
static int print(struct cell_call *call, const struct card *in)
{
	(void)call;
	return show("card", in->pin, in->code);
}

/* ---- jobs ---- */

[[jobs::task(unique = "{id}", retries = 0)]]
static int remind(struct cell_call *call, const struct guest *in, struct guest *out)
{
	(void)call;
	*out = *in;
	return show("task", in->id, in->name);
}

[[jobs::step]]
static int copy(struct cell_call *call, const struct guest *in, struct guest *out)
{
	(void)call;
	*out = *in;
	return 0;
}

[[jobs::step]]
static int doubt(struct cell_call *call, const struct guest *in)
{
	return cell_refuse(call, CELL_NOT_FOUND, "who is %s?", in->name);
}

[[jobs::workflow(unique = "{id}")]]
static int admit(struct cell_call *call, const struct guest *in, struct guest *out)
{
	const char *word;
	int err = copy(call, in, out);

	if (err)
		return err;
	(void)doubt(call, in);
	err = jobs_await(call, "word", NULL, &word);
	if (err)
		return err;
	(void)show("step", in->id, out->name);
	(void)show("signal", in->id, word);
	return jobs_await(call, "end", NULL, NULL);
}

/* Its request has no personal member, but its signal is about that member. */
struct [[cell::message, security::subject(id, of = "club/member")]] visit {
	uint64_t id;
};

[[jobs::workflow(unique = "{id}")]]
static int poll_visitor(struct cell_call *call, const struct visit *in)
{
	for (;;) {
		const char *word;
		const int err = jobs_await(call, "word", NULL, &word);

		if (err)
			return err;
		(void)show("poll", in->id, word);
	}
}

struct [[cell::message, db::table]] locker {
	[[db::key]] uint64_t id;
	[[db::encrypted]] const char *code;
};

[[jobs::task(unique = "{id}", seal = true)]]
static int unlock(struct cell_call *call, const struct locker *in, struct locker *out)
{
	(void)call;
	*out = *in;
	return show("locker", in->id, in->code);
}

[[cell::handler]]
static int enter(struct cell_call *call, const struct guest *in)
{
	const char *id;
	const int err = poll_visitor_start(call, &(struct visit){ .id = in->id }, &id)
				?: poll_visitor_signal(call, id, "word", in->name);

	return err
		       ?: unlock_later(call,
				       &(struct locker){ .id = in->id, .code = in->name },
				       NULL);
}

/* ---- ids of other types, and members of other types ---- */

enum diet { ANY, VEGAN };

struct [[cell::message]] doctor {
	const char *name;
};

struct [[cell::message, mail::template("welcome.txt"),
	 security::subject(id, of = "club/pet")]] pet {
	uint8_t id[16];
	[[security::pii]] const char *name;
};

struct [[cell::message, stream::topic("patients"),
	 security::subject(id, of = "club/patient")]] patient {
	const char *id;
	[[security::pii]] enum diet diet;
	[[security::pii]] struct doctor doctor;
	struct pet pet;
};

[[stream::subscribe("patients", group = "cure", retries = 0)]]
static int cure(struct cell_call *call, const struct patient *in)
{
	(void)show("doctor", in->diet, in->doctor.name);
	(void)show("pet", in->diet, in->pet.name);
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "who is %s?", in->doctor.name);
}

[[cell::handler]]
static int treat(struct cell_call *call, const struct person *in)
{
	const struct patient patient = { .id = "a-7",
					 .diet = VEGAN,
					 .doctor.name = in->name,
					 .pet = { .id = { 0xab, [15] = 1 },
						  .name = in->email } };

	return patient_publish(call, &patient)
		       ?: pet_send(call, "pet@example.org", &patient.pet);
}

/* ---- events ---- */

struct [[events::aggregate(snapshot = 1),
	 security::subject(id, of = "club/member")]] profile {
	uint64_t id;
	[[security::pii]] const char *name;
};

[[events::apply]]
static void on_guest(struct profile *profile, const struct guest *event)
{
	*profile = (struct profile){ .id = event->id, .name = event->name };
}

struct [[db::table]] badge {
	[[db::key]] uint64_t id;
	uint64_t width;
};

[[events::projection("profile", table = badge)]]
static int badges(struct cell_call *call, const struct events_event *in)
{
	struct guest event;
	const int err = profile_decode_guest(call, in, &event);

	if (err)
		return err;
	(void)show("event", event.id, event.name);
	return badge_put(call,
			 &(struct badge){ .id = event.id, .width = strlen(event.name) });
}

/* ---- the cache, mail, the outbox and the inbox ---- */

[[cell::handler, cache::memoize(ttl = "1h")]]
static int look(struct cell_call *call, const struct named *in, struct guest *out)
{
	struct profile profile = { 0 };
	const int err = profile_load(call, in->id, &profile);

	(void)show("computed", in->id, "");
	*out = (struct guest){ .id = profile.id, .name = profile.name };
	return err;
}

[[cell::handler, coord::once("award-{id}")]]
static int award(struct cell_call *call, const struct guest *in, struct guest *out)
{
	(void)call;
	*out = *in;
	return 0;
}

struct [[mail::template("welcome.txt"), security::subject(id, of = "club/member")]] welcome {
	uint64_t id;
	[[security::pii]] const char *name;
};

[[cell::handler]]
static int invite(struct cell_call *call, const struct person *in)
{
	return welcome_send(call, in->email,
			    &(struct welcome){ .id = in->id, .name = in->name });
}

/* The entry of the outbox stays, because this fails. */
[[cell::handler]]
static int ship(struct cell_call *call, const struct guest *in)
{
	(void)show("outbox", in->id, in->name);
	return cell_refuse(call, CELL_NOT_FOUND, "who is %s?", in->name);
}

static int ship_later(struct cell_call *call, const struct guest *guest)
{
	static const struct cell_method method = { .full_name = "cell.club.v1.Club/Ship",
						   .in = &cell_guest_type };
	static struct cell_ref club = CELL_REF("club");

	return cell_invoke(cell_after_commit(call), &club, &method, guest, NULL);
}

[[cell::handler, db::idempotent]]
static int join(struct cell_call *call, const struct person *in, struct guest *out)
{
	const struct card card = { .id = in->id, .code = in->name, .pin = 1234 };
	int err = person_publish(call, in) ?: card_publish(call, &card);

	if (err)
		return err;
	*out = (struct guest){ .id = in->id, .name = in->name };
	err = remind_later(call, out, NULL) ?: admit_start(call, out, NULL);
	if (err)
		return err;
	return profile_emit_guest(call, in->id, out) ?: invite(call, in) ?: ship_later(call, out);
}
