//! The cell of depot.proto.

use std::collections::HashSet;
use std::env;
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::Poll;
use std::time::{Duration, UNIX_EPOCH};

use cell_runtime::host::{self, BlobPage, Bucket, Described, Job, Lock, Range, Table};
use cell_runtime::{Context, Error, Receiver, Result, Sender, Server, Status, tokio};
use cell_tests::depot::{Crate, Depot, DepotClient, Form, Shelf, Sum, Text};
use cell_tests::greeter::{GreeterBase, Greeting, Hello, HelloMany};
use cell_tests::mail::{Address, Message};

static CRATES: Table<Crate> = Table::new();
static SHELVES: Table<Shelf> = Table::new();
static LABELS: Bucket = Bucket::new("labels")
    .max_bytes(18 << 20)
    .readers(&["printer"]);

type Lines = Result<Vec<String>>;

fn outcome<T>(result: Result<T>) -> String {
    let Err(error) = result else {
        return "ok".into();
    };
    let text = format!("{} {}", error.status() as u32, error.message());
    let details = error.details().iter();
    details.fold(text, |text, (name, _)| text + " " + name)
}

fn shelf(name: &str, hall: i32, load: i64) -> Shelf {
    let name = name.into();
    Shelf { name, hall, load }
}

fn labelled(label: &str) -> Crate {
    Crate {
        label: label.into(),
        code: vec![0; 10000],
        ..Crate::default()
    }
}

fn names(rows: Vec<Shelf>) -> String {
    Vec::from_iter(rows.into_iter().map(|row| row.name)).join(" ")
}

async fn put(name: &str, load: i64) -> Result<()> {
    SHELVES.put(&shelf(name, 0, load)).await
}

async fn load(name: &str) -> Result<i64> {
    Ok(SHELVES.get(name).await?.load)
}

async fn all<M: Described>(table: &Table<M>, range: Range) -> Result<Vec<M>> {
    let (mut scan, mut rows) = (table.scan(range), Vec::new());
    while let Some(row) = scan.next().await? {
        rows.push(row);
    }
    Ok(rows)
}

async fn undone(future: impl Future<Output = Result<()>>) -> Result<()> {
    future.await?;
    Err(Error::new(Status::NotFound, "undone"))
}

/// Drops a step that waits for its reply, and a transaction that has written.
async fn abandon() {
    async fn drop_when(future: impl Future, is_due: &AtomicBool) {
        let mut future = pin!(future);
        poll_fn(|cx| match future.as_mut().poll(cx) {
            Poll::Pending if !is_due.load(Ordering::Relaxed) => Poll::Pending,
            _ => Poll::Ready(()),
        })
        .await;
    }
    let has_written = AtomicBool::new(false);
    let stuck = host::atomic(|| async {
        put("dropped", 0).await?;
        has_written.store(true, Ordering::Relaxed);
        pending::<Result<()>>().await
    });
    drop_when(load("x"), &AtomicBool::new(true)).await;
    drop_when(stuck, &has_written).await;
}

async fn statements() -> Lines {
    let insert = "INSERT INTO shelf VALUES ('a', 1, 5), ('b', 1, 0), ($1, $2, 7)";
    let mut seen = vec![host::exec(insert, ("c", 2)).await?.to_string()];
    let add = "UPDATE shelf SET load = load + $1 WHERE hall = 1 RETURNING hall, load AS total";
    let sums = host::exec_returning::<Sum>(add, 1).await?;
    seen.extend(sums.iter().map(|sum| sum.total.to_string()));
    let clear = || undone(async { host::exec("DELETE FROM shelf", ()).await.map(drop) });
    seen.push(outcome(host::atomic(clear).await));
    let moving = || async {
        put("d", 0).await?;
        host::exec_returning("UPDATE shelf SET hall = 9 WHERE load = 0 RETURNING *", ()).await
    };
    seen.push(names(host::atomic(moving).await?));
    seen.push(outcome(host::exec("UPDATE shelf SET load = load - 1", ()).await)[..1].into());
    Ok(seen)
}

async fn files() -> Lines {
    let data = b"0123456".repeat(2_500_000);
    let store = || async {
        LABELS.put("big", &data, "image/png").await?;
        put("big", 0).await
    };
    host::atomic(store).await?;
    let replace = || async {
        LABELS.put("undone", b"x", "").await?;
        undone(LABELS.delete("big")).await
    };
    let replaced = outcome(host::atomic(replace).await);
    let big = LABELS.get("big").await?;
    let is_right = big.data == data && big.stored.elapsed().is_ok_and(|age| age.as_secs() < 3600);
    for name in ["a/1", "a/2", "a/3"] {
        LABELS.put(name, b"", "").await?;
    }
    LABELS.delete("a/2").await?;
    let listed = |page: BlobPage| Vec::from_iter(page.objects.into_iter().map(|it| it.name));
    Ok(vec![
        replaced,
        format!("{} {} {} {is_right}", big.name, big.media_type, big.size),
        LABELS.stat("big").await?.sha256,
        String::from_utf8_lossy(&LABELS.get_range("big", 8, 3).await?.data).into(),
        listed(LABELS.list("", "").await?).join(" "),
        listed(LABELS.list("a/", "a/1").await?).join(" "),
        outcome(LABELS.get("undone").await),
        outcome(LABELS.put("big", &data.repeat(2), "").await),
    ])
}

async fn rows() -> Lines {
    for (name, hall, load) in [("aa", -1, 5), ("ab", -1, 0), ("b", 2, 7), ("c", 2, 1)] {
        SHELVES.put(&shelf(name, hall, load)).await?;
    }
    SHELVES.update(&shelf("b", 2, 8)).await?;
    SHELVES.increment("load", -2, "b").await?;
    SHELVES.delete("c").await?;
    let first = SHELVES.page(Range::all(), 2, "").await?;
    let second = SHELVES.page(Range::all(), 0, &first.token).await?;
    let mut seen = vec![
        load("b").await?.to_string(),
        names(all(&SHELVES, Range::all().backwards()).await?),
        names(all(&SHELVES, Range::index("hall_load").start(-1).end(-1)).await?),
        SHELVES.count(Range::all().prefix("a")).await?.to_string(),
        names(first.rows) + "|" + &names(second.rows),
    ];
    let sql = "SELECT hall, CAST(sum(load) AS bigint) AS total FROM shelf
        WHERE name != $1 GROUP BY 1 ORDER BY 2 DESC";
    for Sum { hall, total } in host::query(sql, "ab").await? {
        seen.push(format!("{hall}={total}"));
    }
    Ok(seen)
}

async fn errors() -> Lines {
    let packed = CRATES.insert(&labelled("one")).await?.packed;
    let sql = "SELECT label AS text FROM crate WHERE packed > $1 AND weight = $2
        AND sealed = $3 AND shelf IS $4 AND tag != $5 AND packed = $6";
    let values = (UNIX_EPOCH, 1.5, false, None::<&str>, &b"x"[..], packed);
    Ok(vec![
        CRATES.get_by("label", "one").await?.items.to_string(),
        host::query::<Text>(sql, values).await?.len().to_string(),
        outcome(CRATES.insert(&labelled("one")).await),
        outcome(SHELVES.update(&shelf("x", 0, 0)).await),
        outcome(CRATES.get(-1).await),
        outcome(CRATES.get((1, 2)).await),
        outcome(CRATES.get_by("nope", 1).await),
        outcome(host::query::<Sum>("SELECT hall FROM shelf", ()).await),
    ])
}

async fn read_torn() -> Result<()> {
    let next = load("t").await? + 1;
    tokio::spawn(put("t", next)).await.unwrap()?;
    load("b").await.map(drop)
}

async fn transactions() -> Lines {
    let seen = Mutex::new(Vec::new());
    put("t", 0).await?;
    let late = host::atomic(|| async {
        let load = load("t").await?;
        if load == 0 {
            tokio::spawn(put("t", 10)).await.unwrap()?;
        }
        let inner = outcome(host::atomic(|| undone(put("inner", 0))).await);
        seen.lock().unwrap().push(format!("{load} {inner}"));
        let _ = SHELVES.get("\0").await;
        put("t", load + 1).await?;
        abandon().await;
        Ok(host::carry(SHELVES.count(Range::all())))
    })
    .await?;
    let filled = host::atomic(|| async {
        for i in 0..40 {
            CRATES.insert(&labelled(&i.to_string())).await?;
        }
        host::query::<Text>("SELECT label AS text FROM crate", ()).await
    })
    .await?;
    let shelves = names(all(&SHELVES, Range::all()).await?);
    let crates = all(&CRATES, Range::all()).await?.len();
    let mut seen = seen.into_inner().unwrap();
    seen.extend([
        filled.len().to_string(),
        format!("{shelves} {} {crates}", load("t").await?),
        outcome(late.await),
        outcome(host::atomic(|| put("t", -1)).await),
    ]);
    Ok(seen)
}

async fn crash(_: u64) -> Lines {
    put("crashed", 0).await?;
    panic!("on purpose")
}

async fn locks() -> Lines {
    let door = || Lock::mutex("door");
    let knock = || door().no_wait().hold(|_| async { Ok(()) });
    let held = door().hold(|_| async {
        put("n", 0).await?;
        abandon().await;
        let own = outcome(knock().await);
        let other = outcome(tokio::spawn(knock()).await.unwrap());
        Ok([&own, &other[..1], &outcome(host::check_locks().await)].join(" "))
    });
    let held = held.await?;
    let add = |token| async move { put("n", load("n").await? + 1).await.and(Ok(token)) };
    let mut tokens = HashSet::new();
    for task in [(); 8].map(|()| tokio::spawn(door().hold(add))) {
        tokens.insert(task.await.unwrap()?);
    }
    Ok(vec![
        held,
        tokens.len().to_string(),
        load("n").await?.to_string(),
        outcome(host::check_locks().await),
    ])
}

async fn send() -> Lines {
    async fn both(name: &str) -> Result<()> {
        host::publish("shelves", "k", &shelf(&format!("heard-{name}"), 0, 0)).await?;
        let request = shelf(&format!("built-{name}"), 0, 0);
        Job::new("build").id(name).start(&request).await
    }
    let first = outcome(host::atomic(|| undone(both("undone"))).await);
    host::atomic(|| both("atomic")).await?;
    both("plain").await?;
    let late = Job::new("build").delay(Duration::from_secs(3600));
    late.id("late").start(&shelf("late", 0, 0)).await?;
    let misfit = outcome(host::publish("shelves", "", &Crate::default()).await);
    Ok(vec![first, misfit[..1].into()])
}

async fn measure() -> Result<()> {
    let inner = async { host::span("inner", load("x")).await.or(Ok(0)) };
    host::span("outer", inner).await?;
    host::count("crates_total", 3.0, &[("hall", "north")]).await;
    host::observe("packing_seconds", Duration::from_millis(250), &[]).await;
    Ok(())
}

struct Handlers;

impl Depot for Handlers {
    async fn play(&self, _: Context, scene: Text) -> Result<Text> {
        let lines = match scene.text.as_str() {
            "rows" => rows().await?,
            "errors" => errors().await?,
            "transactions" => transactions().await?,
            "torn" => vec![outcome(host::atomic(|| undone(read_torn())).await)],
            "crash" => host::atomic(|| Lock::mutex("door").hold(crash)).await?,
            "locks" => locks().await?,
            "lead" => vec![outcome(Lock::leader().hold(|_| host::check_locks()).await)],
            "statements" => statements().await?,
            "files" => files().await?,
            "send" => send().await?,
            _ => vec![outcome(measure().await)],
        };
        let text = lines.join("\n");
        Ok(Text { text })
    }

    async fn store(&self, _: Context, row: Crate) -> Result<Crate> {
        if row.label == "refuse" {
            return Err(Error::new(Status::ResourceExhausted, "slow down"));
        }
        if row.label == "huge" {
            let label = "x".repeat(17 << 20);
            return Ok(Crate { label, ..row });
        }
        if row.label == "relay" {
            let client = DepotClient::named(row.shelf.as_deref().unwrap_or_default());
            let label = "refuse".into();
            return client.store(Crate { label, ..row }).await;
        }
        CRATES.get(CRATES.insert(&row).await?.id).await
    }

    async fn check(&self, _: Context, _: Form) -> Result<Text> {
        let text = outcome(host::validate(&Form::default()).await);
        Ok(Text { text })
    }

    async fn hear(&self, _: Context, row: Shelf) -> Result<Text> {
        SHELVES.put(&row).await.map(|()| Text::default())
    }

    async fn build(&self, context: Context, row: Shelf) -> Result<Text> {
        if row.hall != 13 {
            return self.hear(context, row).await;
        }
        let mut message = Message::default();
        message.to.push(Address {
            address: row.name,
            ..Address::default()
        });
        host::send_mail(&message).await?;
        Err(Error::new(Status::NotFound, "undone").permanent())
    }
}

/// Makes the current transaction lose a race, unless the shelf has this load already.
async fn lose(mark: i64) -> Result<()> {
    if load("race").await? != mark {
        tokio::spawn(put("race", mark)).await.unwrap()?;
    }
    put("lose", 0).await
}

struct Streams;

impl GreeterBase for Streams {
    async fn greet_all(&self, _: Context, requests: Receiver<Hello>) -> Result<Greeting> {
        let requests = tokio::sync::Mutex::new(requests);
        let store = || async {
            while let Some(hello) = requests.lock().await.recv().await? {
                match hello.name.as_str() {
                    "lose" => lose(1).await?,
                    name => put(name, 0).await?,
                }
            }
            Ok(Greeting::default())
        };
        host::shield(host::atomic(store)).await
    }

    async fn greet_many(&self, _: Context, _: HelloMany, replies: Sender<Greeting>) -> Result<()> {
        let replies = tokio::sync::Mutex::new(replies);
        let send = || async {
            replies.lock().await.send(Greeting::default()).await?;
            lose(2).await
        };
        host::atomic(send).await
    }
}

async fn work(context: Context) -> Result<()> {
    let lease = Duration::from_secs(env::var("LEASE").unwrap().parse().unwrap());
    let shift = |_| async {
        println!("working");
        context.cancelled().await;
        host::shield(put("closed", 0)).await
    };
    Lock::mutex("shift").lease(lease).hold(shift).await
}

fn main() -> Result<()> {
    let mut server = Server::new().table(&CRATES).table(&SHELVES);
    if env::var("BUCKET").is_ok_and(|name| name == "labels") {
        server = server.bucket(&LABELS);
    }
    match env::args().nth(1).as_deref() {
        None => server
            .service(Handlers.into_service())
            .service(Streams.into_service())
            .run(),
        Some("work") => server.worker(work).run(),
        Some(_) => server.worker(|_| put("closed", 0)).run(),
    }
}
