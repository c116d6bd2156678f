http_IMPURE += files/copies files/files files/reload
