//! The runtime against a mock peer that writes frames by hand.

mod allocations;
mod client;
mod mock;
mod repeat;
mod server;
