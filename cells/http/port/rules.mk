http_IMPURE += port/port port/spool
