//! The description of a method.

/// A method of a service. Generated code has one for each `rpc`.
#[derive(Clone, Copy, Debug)]
pub struct Method {
    pub(crate) name: &'static str,
    pub(crate) hash: u32,
    pub(crate) channel: u8,
    pub(crate) idempotent: bool,
}

impl Method {
    /// The method with a full name such as `cell.greeter.v1.Greeter/Greet`, on channel 0.
    pub const fn new(name: &'static str) -> Self {
        Self {
            name,
            hash: hash(name.as_bytes()),
            channel: 0,
            idempotent: false,
        }
    }

    /// The full name.
    pub const fn name(&self) -> &'static str {
        self.name
    }

    /// Whether a call may be carried out twice.
    pub const fn is_idempotent(&self) -> bool {
        self.idempotent
    }

    /// Puts the method on another channel.
    pub const fn channel(self, channel: u8) -> Self {
        Self { channel, ..self }
    }

    /// Allows a client to repeat a call whose server was lost.
    pub const fn idempotent(self) -> Self {
        Self {
            idempotent: true,
            ..self
        }
    }
}

/// FNV-1a, with 0 replaced by 1.
const fn hash(mut name: &[u8]) -> u32 {
    let mut hash: u32 = 2_166_136_261;
    while let [byte, rest @ ..] = name {
        hash = (hash ^ *byte as u32).wrapping_mul(16_777_619);
        name = rest;
    }
    if hash == 0 { 1 } else { hash }
}

/// Which sides of a call send a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    Unary,
    ServerStream,
    ClientStream,
    Bidirectional,
}

impl Shape {
    pub fn client_streams(self) -> bool {
        matches!(self, Self::ClientStream | Self::Bidirectional)
    }

    pub fn server_streams(self) -> bool {
        matches!(self, Self::ServerStream | Self::Bidirectional)
    }
}
