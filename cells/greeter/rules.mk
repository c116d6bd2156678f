greeter_MAX_KIB := 250
