//! A greeter that behaves as cells/greeter.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use cell_runtime::{Context, Error, Receiver, Result, Sender, Server, Status, tokio};
use cell_tests::greeter::{Greeter, Greeting, Hello, HelloMany};

const NAME_MAX: usize = 256;
const COUNT_MAX: u32 = 1_000_000;
const EVERYBODY_MAX: usize = 4096;

#[derive(Default)]
struct Handlers {
    greetings: AtomicU64,
}

fn invalid<T>(why: impl Into<String>) -> Result<T> {
    Err(Error::new(Status::InvalidArgument, why))
}

fn checked(name: &str) -> Result<&str> {
    match name.len() {
        0 => invalid("a greeting needs a name"),
        1..=NAME_MAX => Ok(name),
        len => invalid(format!("a name of {len} bytes, limit {NAME_MAX}")),
    }
}

impl Handlers {
    fn say_hello(&self, name: &str) -> Greeting {
        Greeting {
            text: format!("Hello, {name}!"),
            number: self.greetings.fetch_add(1, Ordering::Relaxed) + 1,
        }
    }
}

impl Greeter for Handlers {
    async fn greet(&self, _: Context, hello: Hello) -> Result<Greeting> {
        Ok(self.say_hello(checked(&hello.name)?))
    }

    async fn greet_many(
        &self,
        _: Context,
        hello: HelloMany,
        mut replies: Sender<Greeting>,
    ) -> Result<()> {
        let name = checked(&hello.name)?;
        if hello.count > COUNT_MAX {
            return invalid(format!("{} greetings, limit {COUNT_MAX}", hello.count));
        }
        for i in 0..hello.count {
            if i > 0 && hello.interval_ms > 0 {
                tokio::time::sleep(Duration::from_millis(hello.interval_ms.into())).await;
            }
            replies.send(self.say_hello(name)).await?;
        }
        Ok(())
    }

    async fn greet_all(&self, _: Context, mut hellos: Receiver<Hello>) -> Result<Greeting> {
        let mut everybody = String::new();
        while let Some(hello) = hellos.recv().await? {
            if !everybody.is_empty() {
                everybody += ", ";
            }
            everybody += checked(&hello.name)?;
            if everybody.len() >= EVERYBODY_MAX {
                let text = format!("these names do not fit into {EVERYBODY_MAX} bytes");
                return Err(Error::new(Status::ResourceExhausted, text));
            }
        }
        if everybody.is_empty() {
            return invalid("nobody was named");
        }
        Ok(self.say_hello(&everybody))
    }

    async fn greet_each(
        &self,
        _: Context,
        mut hellos: Receiver<Hello>,
        mut replies: Sender<Greeting>,
    ) -> Result<()> {
        while let Some(hello) = hellos.recv().await? {
            replies.send(self.say_hello(checked(&hello.name)?)).await?;
        }
        Ok(())
    }
}

fn main() -> Result<()> {
    Server::new()
        .service(Handlers::default().into_service())
        .run()
}
