//! Times calls of `Echo` through Cell or tonic. tests/clients/README.md has the contract.

use std::time::{Duration, Instant};

use cell_bench::bench::{BenchClient, Reply, Request};
use cell_bench::grpc::bench_client::BenchClient as GrpcClient;
use cell_runtime::Options;
use prost::Message;
use tonic::transport::Channel;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone)]
enum Client {
    Cell(BenchClient),
    Grpc(GrpcClient<Channel>),
    Floor,
}

/// Does what any transport must do for a call. The API promises each handler a task.
async fn floor(request: Request) -> Result<Reply> {
    let body = request.encode_to_vec();
    let handler = tokio::spawn(async move {
        Request::decode(&body[..]).map(|request| cell_bench::echo(request).encode_to_vec())
    });
    let body = tokio::time::timeout(TIMEOUT, handler).await???;
    Ok(Reply::decode(&body[..])?)
}

impl Client {
    async fn echo(&mut self, request: Request) -> Result<Reply> {
        match self {
            Self::Cell(client) => Ok(client.echo(request).await?),
            Self::Floor => floor(request).await,
            Self::Grpc(client) => {
                let mut request = tonic::Request::new(request);
                request.set_timeout(TIMEOUT);
                Ok(client.echo(request).await?.into_inner())
            }
        }
    }
}

/// Makes one call after the other, and returns how long each took.
async fn call_until(mut client: Client, end: Instant, paced: bool) -> Result<Vec<Duration>> {
    let mut times = Vec::new();
    let began = Instant::now();
    loop {
        if paced {
            // tokio's timer would round up to a millisecond.
            let late = began.elapsed().subsec_nanos() % 1_000_000;
            std::thread::sleep(Duration::new(0, 1_000_000 - late));
        }
        let request = Request {
            text: "0123456789abcdef".into(),
            number: times.len() as u64,
        };
        let expected = cell_bench::echo(request.clone());
        let start = Instant::now();
        assert_eq!(client.echo(request).await?, expected);
        times.push(start.elapsed());
        if start >= end {
            return Ok(times);
        }
    }
}

async fn measure(client: &Client, in_flight: u32, duration: Duration) -> Result<()> {
    let start = Instant::now();
    let spawn = |_| tokio::spawn(call_until(client.clone(), start + duration, in_flight == 0));
    let mut times = Vec::new();
    for task in Vec::from_iter((0..in_flight.max(1)).map(spawn)) {
        times.extend(task.await??);
    }
    let (calls, elapsed) = (times.len(), start.elapsed());
    let (_, median, _) = times.select_nth_unstable(calls / 2);
    println!("{calls} {} {}", elapsed.as_nanos(), median.as_nanos());
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let client = match &Vec::from_iter(std::env::args())[1..] {
        [kind, name] if kind == "cell" => {
            Client::Cell(BenchClient::named(name).with(Options::new().timeout(TIMEOUT)))
        }
        [kind, path] if kind == "grpc" => {
            Client::Grpc(GrpcClient::connect(format!("unix://{path}")).await?)
        }
        [kind, _] if kind == "floor" => Client::Floor,
        _ => return Err("usage: client cell NAME | client grpc PATH | client floor -".into()),
    };
    for line in std::io::stdin().lines() {
        let line = line?;
        let (in_flight, ms) = line
            .split_once(' ')
            .ok_or("expected IN_FLIGHT MILLISECONDS")?;
        measure(
            &client,
            in_flight.parse()?,
            Duration::from_millis(ms.parse()?),
        )
        .await?;
    }
    Ok(())
}
