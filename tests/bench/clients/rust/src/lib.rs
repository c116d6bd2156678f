//! The stubs and the handler that Cell and tonic share. Every program has one thread.

// Declares the generated module `bench`.
include!(concat!(env!("CELL_GENERATED"), "/modules.rs"));

pub mod grpc {
    include!(concat!(env!("OUT_DIR"), "/cell.bench.v1.Bench.rs"));
}

pub fn echo(request: bench::Request) -> bench::Reply {
    let bench::Request { mut text, number } = request;
    text.extend((0..8).map(|i| char::from(b'a' + ((number >> (4 * i)) & 15) as u8)));
    bench::Reply { text }
}
