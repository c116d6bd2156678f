//! What the test programs share.

// Declares the generated modules `conformance`, `depot` and `greeter`.
include!(concat!(env!("CELL_GENERATED"), "/modules.rs"));

pub mod commands;
pub mod describe;
