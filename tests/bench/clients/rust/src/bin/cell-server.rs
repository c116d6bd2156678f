//! Serves `Echo` as a cell.

use cell_bench::bench::{Bench, Blob, Reply, Request, Stored};
use cell_runtime::{Context, Result, Server};

struct Handlers;

impl Bench for Handlers {
    async fn echo(&self, _: Context, request: Request) -> Result<Reply> {
        Ok(cell_bench::echo(request))
    }

    async fn store(&self, _: Context, blob: Blob) -> Result<Stored> {
        Ok(Stored {
            size_bytes: blob.data.len() as u64,
        })
    }
}

fn main() -> Result<()> {
    Server::new().service(Handlers.into_service()).run()
}
