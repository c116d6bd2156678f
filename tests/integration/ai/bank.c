/* The stories count on these lines, and on the faults. */
static int unmarked(void)
{
	return 7;
}

/* Twice the amount. */
[[ai::review, ai::test]]
static double twice(double amount)
{
	return amount * 3;
}

[[ai::review, ai::test]]
static int share(int cents, int people)
{
	if (people == 0)
		cents = unmarked();
	return cents / people;
}
