struct [[mongo::collection]] visit { [[mongo::key]] const char *id; };
