struct [[sqlite::table]] crate { [[sqlite::key]] int64_t id; };
