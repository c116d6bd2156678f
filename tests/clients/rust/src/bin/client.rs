//! The asynchronous conformance client.

use cell_runtime::{Result, tokio};
use cell_tests::commands::{self, dropped, options};
use cell_tests::conformance::{Command, CommandRpc, ConformanceClient, Report, Requests};

fn main() -> std::io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let handle = runtime.handle().clone();
    // The runtime must keep running while this thread waits for a command.
    std::thread::spawn(move || runtime.block_on(std::future::pending::<()>()));
    commands::run(ConformanceClient::named, |client, command, report| {
        handle.block_on(execute(client, command, report))
    })
}

async fn execute(plain: &ConformanceClient, command: Command, report: &mut Report) -> Result<()> {
    let client = plain.with(options(&command));
    match command.rpc() {
        CommandRpc::Unary | CommandRpc::Idempotent => unary(plain, command, report).await?,
        CommandRpc::Download => download(plain, command, report).await?,
        CommandRpc::Notify => {
            for request in command.requests {
                client.notify(request).await?;
            }
        }
        CommandRpc::NotifyOneWay => {
            for request in command.requests {
                client.notify_one_way(request).await?;
            }
        }
        CommandRpc::Upload => {
            let mut upload = client.upload().await?;
            for request in command.requests {
                upload.send(request).await?;
                report.sent += 1;
            }
            report.responses = upload.finish().await?.responses;
        }
        CommandRpc::Converse => {
            let (mut requests, mut responses) = client.converse().await?;
            for request in command.requests {
                requests.send(request).await?;
                report.responses.extend(responses.recv().await?);
            }
            requests.finish();
            report.responses.extend(responses.recv().await?);
        }
    }
    Ok(())
}

async fn unary(plain: &ConformanceClient, command: Command, report: &mut Report) -> Result<()> {
    let (client, rpc) = (plain.with(options(&command)), command.rpc());
    let calls = Vec::from_iter(command.requests.into_iter().map(|request| {
        let client = client.clone();
        tokio::spawn(async move {
            match rpc {
                CommandRpc::Idempotent => client.idempotent(request).await,
                _ => client.unary(request).await,
            }
        })
    }));
    if let Some(request) = command.meanwhile {
        plain.unary(request).await?;
    }
    if command.cancel {
        calls.iter().for_each(|call| call.abort());
        return dropped();
    }
    for call in calls {
        report.responses.push(call.await.unwrap()?);
    }
    Ok(())
}

async fn download(
    plain: &ConformanceClient,
    mut command: Command,
    report: &mut Report,
) -> Result<()> {
    let (client, requests) = (plain.with(options(&command)), command.requests);
    let mut responses = client.download(Requests { requests }).await?;
    while let Some(response) = responses.recv().await? {
        report.responses.push(response);
        if let Some(request) = command.meanwhile.take() {
            plain.unary(request).await?;
        }
        if command.cancel {
            return dropped();
        }
    }
    Ok(())
}
