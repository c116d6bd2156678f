//! The peer of ../../attributes.sh in Rust: fastrace does what telemetry::span does to a function.
//!
//! usage: attributes-rust CALLS. Prints a line for each case: its name, the ns of a call, and the
//! CPU time of other threads for a call.
use fastrace::collector::{Config, Reporter};
use fastrace::prelude::*;
use std::hint::black_box;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

// As in attributes_cost.c.
const BURST: usize = 2000;
const PAUSE: Duration = Duration::from_millis(2);

static REPORTED: AtomicUsize = AtomicUsize::new(0);

struct Counting;

impl Reporter for Counting {
    fn report(&mut self, spans: Vec<SpanRecord>) {
        REPORTED.fetch_add(spans.len(), Ordering::Relaxed);
    }
}

/// The call starts a trace, and is the parent of whatever it calls.
#[inline(never)]
fn traced(out: &mut &str, is_sampled: bool) {
    let span = Span::root("traced", SpanContext::random().sampled(is_sampled));
    let _parent = span.set_local_parent();
    *out = "green tea";
}

/// The CPU time of all threads but the first.
fn others_ns() -> u64 {
    let own = std::process::id().to_string();
    let threads = std::fs::read_dir("/proc/self/task").unwrap().flatten();
    threads
        .filter(|thread| thread.file_name() != own.as_str())
        .filter_map(|thread| std::fs::read_to_string(thread.path().join("schedstat")).ok())
        .map(|stat| stat.split(' ').next().unwrap().parse::<u64>().unwrap())
        .sum()
}

fn measure(name: &str, calls: usize, is_sampled: bool) {
    let (others_before, reported_before) = (others_ns(), REPORTED.load(Ordering::Relaxed));
    let mut spent = Duration::ZERO;
    let mut out = "";
    for done in (0..calls).step_by(BURST) {
        let start = Instant::now();
        for _ in 0..BURST.min(calls - done) {
            traced(black_box(&mut out), is_sampled);
        }
        spent += start.elapsed();
        std::thread::sleep(PAUSE);
    }
    // fastrace::flush() would collect in a thread that ends before its time can be read.
    let deadline = Instant::now() + Duration::from_secs(1);
    let reported = || REPORTED.load(Ordering::Relaxed) - reported_before;
    while is_sampled && reported() < calls && Instant::now() < deadline {
        std::thread::sleep(PAUSE);
    }
    if is_sampled && reported() < calls {
        eprintln!("fastrace dropped {} spans", calls - reported());
    }
    let each = |ns: f64| ns / calls as f64;
    let others = each((others_ns() - others_before) as f64);
    println!("{name}\t{:.1}\t{others:.1}", each(spent.as_nanos() as f64));
}

fn main() {
    let calls = std::env::args().nth(1).and_then(|text| text.parse().ok());
    let calls = calls.expect("usage: attributes-rust CALLS");
    let config = Config::default().report_interval(Duration::from_millis(10));
    fastrace::set_reporter(Counting, config);
    measure("fastrace", calls, true);
    measure("fastrace, not sampled", calls, false);
}
