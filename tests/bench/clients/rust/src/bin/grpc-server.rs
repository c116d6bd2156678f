//! Serves `Echo` with tonic on a Unix socket.

use cell_bench::bench::{Reply, Request};
use cell_bench::grpc::bench_server::{Bench, BenchServer};
use tokio::net::UnixListener;
use tokio_stream::wrappers::UnixListenerStream;
use tonic::transport::Server;

struct Handlers;

#[tonic::async_trait]
impl Bench for Handlers {
    async fn echo(
        &self,
        request: tonic::Request<Request>,
    ) -> tonic::Result<tonic::Response<Reply>> {
        Ok(cell_bench::echo(request.into_inner()).into())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let path = std::env::args().nth(1).ok_or("usage: grpc-server PATH")?;
    let incoming = UnixListenerStream::new(UnixListener::bind(path)?);
    Server::builder()
        .serve_with_incoming(BenchServer::new(Handlers), incoming)
        .await?;
    Ok(())
}
