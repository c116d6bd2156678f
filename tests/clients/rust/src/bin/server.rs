//! The conformance server.

use std::collections::HashMap;
use std::time::Instant;

use cell_runtime::tokio::sync::watch;
use cell_runtime::{Context, Error, Receiver, Result, Sender, Server, Status, set_health};
use cell_tests::conformance::{
    CallInfo, Conformance, ConformanceClient, Request, Requests, Response, Responses,
};
use cell_tests::describe::describe;

#[derive(Default)]
struct Counters(watch::Sender<HashMap<String, u64>>);

/// Counts a wait that the runtime drops because its call was cancelled.
struct Waiting<'a>(&'a Counters, &'a Context, &'a str);

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        let Self(counters, context, name) = self;
        if context.is_cancelled() {
            counters.increment(format!("{name}.cancelled"));
        }
    }
}

impl Counters {
    fn increment(&self, name: String) {
        self.0
            .send_modify(|counters| *counters.entry(name).or_default() += 1);
    }

    async fn wait_for(&self, context: &Context, name: &str) {
        let _waiting = Waiting(self, context, name);
        let mut changes = self.0.subscribe();
        changes
            .wait_for(|counters| counters.contains_key(name))
            .await
            .unwrap();
    }

    async fn perform(&self, context: &Context, request: Request) -> Result<Response> {
        if !request.increment.is_empty() {
            self.increment(request.increment);
        }
        if !request.wait_for.is_empty() {
            self.wait_for(context, &request.wait_for).await;
        }
        if request.wait_for_drain {
            context.draining().await;
        }
        if let Some(reason) = request.health {
            set_health((!reason.is_empty()).then_some(&reason));
        }
        for (name, value) in context.values().iter().filter(|_| request.mirror) {
            context.add_header(name, value)?;
            context.add_trailer(&format!("t-{name}"), value)?;
        }
        if let Some(status) = request.fail {
            let error = Error::new(Status::from_code(status.code), &status.text);
            return Err(error.with_detail("cell.conformance.v1.Status", &status));
        }
        assert!(request.crash.is_empty(), "{}", request.crash);
        if let Some(forward) = request.forward {
            let client = ConformanceClient::named(&forward.cell);
            return client.unary(*forward.request.unwrap_or_default()).await;
        }
        Ok(Response {
            count: self.0.borrow().get(&request.read).copied().unwrap_or(0),
            description: request.values.as_ref().map(describe).unwrap_or_default(),
            values: request.values,
            padding: vec![0; request.padding_bytes as usize],
            info: Some(call_info(context)),
        })
    }
}

fn call_info(context: &Context) -> CallInfo {
    let caller = context.caller().expect("the host names the caller");
    let left = context.deadline().map(|deadline| deadline - Instant::now());
    let trace = context
        .trace()
        .map(|trace| [&trace.trace_id[..], &trace.span_id, &[trace.flags]].concat());
    CallInfo {
        timeout_ms: left.map(|left| left.as_millis() as u64),
        trace: trace.unwrap_or_default(),
        idempotency_key: context.idempotency_key().unwrap_or_default().into(),
        principal: context.principal().unwrap_or_default().into(),
        cell: caller.cell.into(),
        node: caller.node.into(),
        instance: caller.instance,
        uid: caller.uid,
        outside: caller.is_outside,
        owner: caller.is_owner,
        tenant: String::from_utf8_lossy(context.values().get("tenant").unwrap_or_default()).into(),
    }
}

impl Conformance for Counters {
    async fn unary(&self, context: Context, request: Request) -> Result<Response> {
        self.perform(&context, request).await
    }

    async fn idempotent(&self, context: Context, request: Request) -> Result<Response> {
        self.perform(&context, request).await
    }

    async fn notify(&self, context: Context, request: Request) -> Result<()> {
        self.perform(&context, request).await.map(drop)
    }

    async fn download(
        &self,
        context: Context,
        all: Requests,
        mut replies: Sender<Response>,
    ) -> Result<()> {
        for request in all.requests {
            replies.send(self.perform(&context, request).await?).await?;
        }
        Ok(())
    }

    async fn upload(&self, context: Context, mut requests: Receiver<Request>) -> Result<Responses> {
        let mut responses = Vec::new();
        while let Some(request) = requests.recv().await? {
            responses.push(self.perform(&context, request).await?);
        }
        Ok(Responses { responses })
    }

    async fn converse(
        &self,
        context: Context,
        mut requests: Receiver<Request>,
        mut replies: Sender<Response>,
    ) -> Result<()> {
        while let Some(request) = requests.recv().await? {
            replies.send(self.perform(&context, request).await?).await?;
        }
        Ok(())
    }
}

fn main() -> Result<()> {
    Server::new()
        .service(Counters::default().into_service())
        .run()
}
