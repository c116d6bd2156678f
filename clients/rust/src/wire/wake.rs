//! How long to poll an empty ring. These are the rules of libcell's wake.c.
//!
//! Polling pays only if the answer comes soon and the peer has a CPU of its own.

use std::env;
use std::time::{Duration, Instant};

const POLL_MIN: Duration = Duration::from_micros(10);
const POLL_MAX: Duration = Duration::from_micros(60);
const WAIT_MAX: Duration = Duration::from_micros(240);
/// During so long a wait, somebody else may have had the CPU.
const CROWDED_WAIT: Duration = Duration::from_millis(1);
const WARY_WAITS: u32 = 64;
const MISSES_MAX: u32 = 3;
const SKIP_MIN: u32 = 16;
const SKIP_MAX: u32 = 4096;
const PROBE_EVERY: u32 = 256;

#[derive(Default)]
pub struct Waits {
    never_polls: bool,
    /// Set during a wait.
    since: Option<Instant>,
    /// Zero unless that wait is a poll.
    limit: Duration,
    average: Duration,
    /// Polls in vain since the last hit.
    misses: u32,
    /// Waits without a poll after the last miss.
    skip: u32,
    skip_left: u32,
    probes: u32,
    /// Waits until we poll through the peer's wake-up again.
    wary_left: u32,
}

impl Waits {
    pub fn new() -> Self {
        Self {
            never_polls: env::var_os("CELL_WAKE").is_some_and(|mode| mode == "sleep"),
            ..Self::default()
        }
    }

    pub fn has_begun(&self) -> bool {
        self.since.is_some()
    }

    pub fn is_polling(&self) -> bool {
        !self.limit.is_zero()
    }

    pub fn begin(&mut self, on_one_cpu: bool, peer_must_wake: bool) {
        self.since = Some(Instant::now());
        if self.skip_left > 0 || on_one_cpu || self.never_polls {
            self.skip_left = self.skip_left.saturating_sub(1);
        } else if self.average > POLL_MAX {
            self.probes = (self.probes + 1) % PROBE_EVERY;
            if self.probes == 0 {
                self.limit = POLL_MAX;
            }
        } else if peer_must_wake && self.wary_left == 0 {
            self.limit = WAIT_MAX;
        } else {
            self.limit = (2 * self.average).clamp(POLL_MIN, POLL_MAX);
        }
    }

    /// Turns a poll into a sleep if its time is up.
    pub fn check_time(&mut self) {
        if self.since.is_some_and(|since| since.elapsed() < self.limit) {
            return;
        }
        self.limit = Duration::ZERO;
        self.misses = MISSES_MAX.min(self.misses + 1);
        if self.misses == MISSES_MAX {
            self.skip = (2 * self.skip).clamp(SKIP_MIN, SKIP_MAX);
            self.skip_left = self.skip;
        }
    }

    /// A frame has come.
    pub fn end(&mut self) {
        let Some(mut waited) = self.since.take().map(|since| since.elapsed()) else {
            return;
        };
        if self.is_polling() {
            (self.limit, self.misses, self.skip) = (Duration::ZERO, 0, 0);
        } else if waited < WAIT_MAX {
            waited /= 4; // most of it was the two wake-ups
        }
        self.wary_left = if waited > CROWDED_WAIT {
            WARY_WAITS
        } else {
            self.wary_left.saturating_sub(1)
        };
        self.average = (7 * self.average + waited.min(WAIT_MAX)) / 8;
    }
}
