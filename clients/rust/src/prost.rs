//! The `prost` crate, as generated messages use it.
//!
//! One thing differs. prost omits a map value that equals the default, and -0.0 equals 0.0.
//! This module always writes the value, so the sign arrives.

pub use ::prost::*;

#[doc(hidden)]
pub mod encoding {
    pub use ::prost::encoding::*;

    pub mod hash_map {
        use std::collections::HashMap;

        use ::prost::bytes::BufMut;
        pub use ::prost::encoding::hash_map::*;
        use ::prost::encoding::{self, WireType};

        pub fn encode<K, V, B: BufMut>(
            encode_key: impl Fn(u32, &K, &mut B),
            key_len: impl Fn(u32, &K) -> usize,
            encode_value: impl Fn(u32, &V, &mut B),
            value_len: impl Fn(u32, &V) -> usize,
            tag: u32,
            map: &HashMap<K, V>,
            out: &mut B,
        ) {
            for (key, value) in map {
                encoding::encode_key(tag, WireType::LengthDelimited, out);
                encoding::encode_varint((key_len(1, key) + value_len(2, value)) as u64, out);
                encode_key(1, key, out);
                encode_value(2, value, out);
            }
        }

        pub fn encoded_len<K, V>(
            key_len: impl Fn(u32, &K) -> usize,
            value_len: impl Fn(u32, &V) -> usize,
            tag: u32,
            map: &HashMap<K, V>,
        ) -> usize {
            map.iter()
                .map(|(key, value)| key_len(1, key) + value_len(2, value))
                .map(|len| encoding::key_len(tag) + ::prost::length_delimiter_len(len) + len)
                .sum()
        }
    }
}
