http_IMPURE += rest/body rest/rest rest/streams
