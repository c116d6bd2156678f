static inline bool cell_email_buyer(const char *text)
{
	const char *at = __builtin_strchr(text, '@');
	size_t len = __builtin_strlen(text);
	const char *dot;

	if (!at || at == text || __builtin_strchr(at + 1, '@') || len > 254)
		return false;
	for (const char *c = text; *c; c++)
		if ((unsigned char)*c <= ' ' || *c == 127 || *c == ',' || *c == ';')
			return false;
	dot = __builtin_strrchr(at, '.');
	return dot && dot > at + 1 && dot[1];
}

/* 0, or CELL_INVALID_ARGUMENT naming the first member that is wrong. */
static inline int buyer_check(struct cell_call *call, const struct buyer *it)
{
	if (!cell_email_buyer(it->mail))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "mail: '%.80s' is no e-mail address", it->mail);
	(void)call;
	(void)it;
	return 0;
}
