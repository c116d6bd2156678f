/*
 * The calls that a static program may not make. Each would load a library of the node, which
 * does not fit the glibc in the program. A static link has --wrap for each of them. The
 * linker then takes this file if one is called, prints the warning at that call, and fails.
 */

void cell_static_program_loads_a_library(void);

#define REFUSED(function)                                                                    \
	__asm__(".pushsection .gnu.warning.__wrap_" #function "\n"                           \
		".string \"a static program cannot call " #function                          \
		"; link it dynamically, see cell-make(7)\"\n"                                \
		".popsection");                                                              \
	void __wrap_##function(void);                                                        \
	void __wrap_##function(void)                                                         \
	{                                                                                    \
		cell_static_program_loads_a_library();                                       \
	}

/* NOLINTBEGIN(*reserved-identifier,cert-dcl*): the linker chooses these names */
REFUSED(dlopen)
REFUSED(dlmopen)
REFUSED(iconv_open)
/* NOLINTEND(*reserved-identifier,cert-dcl*) */
