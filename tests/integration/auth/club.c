/* An application that keeps its own users. It passes each request on to <cell/issue.h>. */
#include <cell/cell.h>
#include <cell/issue.h>

[[cell::service("club")]];

struct [[cell::message]] ask {
	const char *name, *password, *hash, *grant;
	uint32_t life;
};

struct [[cell::message]] answer {
	const char *text;
};

[[cell::handler]] static int hash(struct cell_call *call, const struct ask *in,
				  struct answer *out)
{
	return cell_issue_hash(call, in->password, &out->text);
}

[[cell::handler]] static int verify(struct cell_call *call, const struct ask *in)
{
	return cell_issue_verify(call, in->name, in->password, *in->hash ? in->hash : NULL);
}

[[cell::handler]] static int token(struct cell_call *call, const struct ask *in,
				   struct answer *out)
{
	const char *grants[] = { in->grant, NULL };

	return cell_issue_token(call, in->name, *in->grant ? grants : NULL, in->life,
				&out->text);
}

[[cell::handler]] static int ban(struct cell_call *call, const struct ask *in)
{
	return cell_issue_revoke(call, in->name);
}
