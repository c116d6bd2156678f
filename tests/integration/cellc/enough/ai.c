[[ai::review, ai::test]]
int half(int n)
{
	return n / 2;
}
