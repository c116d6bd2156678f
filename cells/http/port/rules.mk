http_IMPURE += port/port
