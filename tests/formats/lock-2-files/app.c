#include <stdio.h>
#include "src/data.h"
int main(void) { return fwrite(data, 1, sizeof data - 1, stdout) != sizeof data - 1; }
