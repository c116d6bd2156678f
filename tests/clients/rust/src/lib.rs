//! What the test programs share.

// Declares the generated modules `conformance`, `depot`, `greeter` and `mail`.
include!(concat!(env!("CELL_GENERATED"), "/modules.rs"));

pub mod commands;
pub mod describe;
