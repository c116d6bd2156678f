/* A file without attributes, which WebAssembly needs too. */
int square(int n)
{
	return n * n;
}
