//! The blocking conformance client.

use std::thread;

use cell_runtime::{CancelToken, Result};
use cell_tests::commands::{self, dropped, options};
use cell_tests::conformance::{
    Command, CommandRpc, ConformanceBlockingClient as Client, Report, Requests,
};

fn main() -> std::io::Result<()> {
    commands::run(Client::named, execute)
}

fn execute(plain: &Client, command: Command, report: &mut Report) -> Result<()> {
    let client = plain.with(options(&command));
    match command.rpc() {
        CommandRpc::Unary | CommandRpc::Idempotent => unary(plain, command, report)?,
        CommandRpc::Download => download(plain, command, report)?,
        CommandRpc::Notify => {
            for request in command.requests {
                client.notify(request)?;
            }
        }
        CommandRpc::NotifyOneWay => {
            for request in command.requests {
                client.notify_one_way(request)?;
            }
        }
        CommandRpc::Upload => {
            let mut upload = client.upload()?;
            for request in command.requests {
                upload.send(request)?;
                report.sent += 1;
            }
            report.responses = upload.finish()?.responses;
        }
        CommandRpc::Converse => {
            let (mut requests, mut responses) = client.converse()?;
            for request in command.requests {
                requests.send(request)?;
                report.responses.extend(responses.next().transpose()?);
            }
            requests.finish();
            report.responses.extend(responses.next().transpose()?);
        }
    }
    Ok(())
}

fn unary(plain: &Client, command: Command, report: &mut Report) -> Result<()> {
    let (token, rpc) = (CancelToken::new(), command.rpc());
    let client = plain.with(options(&command).cancel_token(&token));
    let calls = Vec::from_iter(command.requests.into_iter().map(|request| {
        let client = client.clone();
        thread::spawn(move || match rpc {
            CommandRpc::Idempotent => client.idempotent(request),
            _ => client.unary(request),
        })
    }));
    if let Some(request) = command.meanwhile {
        plain.unary(request)?;
    }
    if command.cancel {
        token.cancel();
    }
    for call in calls {
        report.responses.push(call.join().unwrap()?);
    }
    Ok(())
}

fn download(plain: &Client, mut command: Command, report: &mut Report) -> Result<()> {
    let (client, requests) = (plain.with(options(&command)), command.requests);
    for response in client.download(Requests { requests })? {
        report.responses.push(response?);
        if let Some(request) = command.meanwhile.take() {
            plain.unary(request)?;
        }
        if command.cancel {
            return dropped();
        }
    }
    Ok(())
}
