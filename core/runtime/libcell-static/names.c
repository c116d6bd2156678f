/*
 * A static program looks up names only in files and DNS, which glibc has built in. Any other
 * source in /etc/nsswitch.conf is a library of the node, and does not fit the program's
 * glibc. A static link takes this file with -u cell_static_names.
 */
#include <nss.h>
#include <stddef.h>

void cell_static_names(void);

__attribute__((constructor(101))) void cell_static_names(void)
{
	static const char *const in_files[] = {
		"aliases",  "ethers", "group",     "gshadow", "initgroups", "netgroup",
		"networks", "passwd", "protocols", "rpc",     "services",   "shadow",
	};

	for (size_t i = 0; i < sizeof in_files / sizeof *in_files; i++)
		(void)__nss_configure_lookup(in_files[i], "files");
	(void)__nss_configure_lookup("hosts", "files dns");
}
