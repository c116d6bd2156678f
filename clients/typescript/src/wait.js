// Waiting for a change, for a point in time, and for an AbortSignal.
"use strict";
const { performance } = require("#node");

/** setTimeout() fires at once if the delay is longer. */
const DELAY_MAX_MS = 2 ** 31 - 1;

/** A condition variable with one waiter. */
class Condition {
  /** @type {(() => void) | undefined} */
  #resolve;

  /** @returns {Promise<void>} */
  wait() {
    return new Promise((resolve) => (this.#resolve = resolve));
  }

  notify() {
    this.#resolve?.();
    this.#resolve = undefined;
  }
}

/** A point in time on the monotonic clock. */
class Deadline {
  #atMs;
  /** @type {NodeJS.Timeout | undefined} */
  #timer;

  /** @param {number} timeoutMs Infinity is never. */
  constructor(timeoutMs) {
    this.#atMs = performance.now() + timeoutMs;
  }

  get remainingMs() {
    return Math.max(0, this.#atMs - performance.now());
  }

  /** @param {() => void} onExpiry */
  watch(onExpiry) {
    if (this.#atMs === Infinity) return;
    const check = () => {
      if (this.remainingMs > 0) this.watch(onExpiry);
      else onExpiry();
    };
    this.#timer = setTimeout(check, Math.min(Math.ceil(this.remainingMs), DELAY_MAX_MS));
  }

  unwatch() {
    clearTimeout(this.#timer);
  }
}

/** @typedef {{ onAbort(reason: unknown): void }} Watcher */

/**
 * Many calls may share a signal. They share one listener, too, or Node would warn of a leak.
 * @type {WeakMap<AbortSignal, Set<Watcher>>}
 */
const watchers = new WeakMap();

/** @this {AbortSignal} */
function notifyWatchers() {
  for (const watcher of watchers.get(this) ?? []) watcher.onAbort(this.reason);
}

/**
 * @param {AbortSignal} signal
 * @param {Watcher} watcher
 */
function watchSignal(signal, watcher) {
  watchers.set(signal, (watchers.get(signal) ?? new Set()).add(watcher));
  signal.addEventListener("abort", notifyWatchers);
}

/**
 * @param {AbortSignal} signal
 * @param {Watcher} watcher
 */
function unwatchSignal(signal, watcher) {
  const set = watchers.get(signal);
  if (set?.delete(watcher) && set.size === 0) signal.removeEventListener("abort", notifyWatchers);
}

module.exports = { Condition, Deadline, unwatchSignal, watchSignal };
