//! Generates tonic's stubs for `Echo`. They use the same prost messages as Cell's.

use tonic_build::manual::{Builder, Method, Service};

fn main() {
    let echo = Method::builder()
        .name("echo")
        .route_name("Echo")
        .input_type("crate::bench::Request")
        .output_type("crate::bench::Reply")
        .codec_path("tonic_prost::ProstCodec")
        .build();
    let service = Service::builder().package("cell.bench.v1").name("Bench");
    Builder::new().compile(&[service.method(echo).build()]);
}
