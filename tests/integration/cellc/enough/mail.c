struct [[cell::message, mail::template("welcome.txt")]] welcome { const char *name; };

int invite(struct cell_call *call)
{
	return welcome_send(call, "ada@example.org", &(struct welcome){ .name = "Ada" });
}
