//! The well-known types of protobuf: the `prost-types` crate, and two wrappers.
//!
//! prost represents a wrapper by the plain value, but its `f32` and `f64` lose the sign
//! of -0.0.

pub use prost_types::*;

/// `google.protobuf.DoubleValue`.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct DoubleValue {
    /// The wrapped number.
    #[prost(double, required, tag = "1")]
    pub value: f64,
}

/// `google.protobuf.FloatValue`.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct FloatValue {
    /// The wrapped number.
    #[prost(float, required, tag = "1")]
    pub value: f32,
}
