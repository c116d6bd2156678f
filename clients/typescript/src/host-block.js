// Transactions and locks. The outermost one has a stream, which those inside it share.
"use strict";
/** @import { Awaitable } from "./api.js" */
/** @import { Scope, Step } from "./host-step.js" */
const { CellError, markedError, SERVER_FAULT, Status } = require("./error.js");
const { clientOf, currentScope, decodeResult, encodeStep, methodOf } = require("./host-step.js");
const { Op, runAlone, scopes, statusOf } = require("./host-step.js");
const { Condition, unwatchSignal, watchSignal } = require("./wait.js");

/** A call that outlasts its handler: a lock must stay while its function runs. */
class StepStream {
  /** @type {Uint8Array[]} */
  #unsent = [];
  #changed = new Condition();
  #closing = new AbortController();
  #results;

  /** @param {string} name */
  constructor(name) {
    const { signal } = this.#closing;
    this.#results = clientOf(name).stream(methodOf(name, true), this.#steps(), { signal });
  }

  async *#steps() {
    for (;;) {
      if (this.#unsent.length === 0) await this.#changed.wait();
      yield* this.#unsent.splice(0);
    }
  }

  async receive() {
    const { done, value } = await this.#results.next();
    if (done) throw new CellError(Status.ABORTED, "cell-host has ended the transaction or lock");
    return decodeResult(value);
  }

  /**
   * @param {Step} step
   * @param {Scope} scope
   */
  exchange(step, scope) {
    this.#unsent.push(encodeStep(step, scope));
    this.#changed.notify();
    return this.receive();
  }

  close() {
    this.#closing.abort();
  }
}

/** @type {<T>(scope: Scope, promise: Promise<T>) => Promise<T>} */
function unlessCancelled({ limit }, promise) {
  if (!limit) return promise;
  return new Promise((resolve, onAbort) => {
    const watcher = { onAbort };
    watchSignal(limit.signal, watcher);
    promise.then(resolve, onAbort).finally(() => {
      unwatchSignal(limit.signal, watcher);
    });
    limit.signal.throwIfAborted();
  });
}

/** One run of a function. Its steps and inner blocks take turns. */
class Block {
  /** @type {Promise<unknown>} */
  #idle = Promise.resolve();
  #hasEnded = false;
  #stream;

  /** @param {StepStream} stream */
  constructor(stream) {
    this.#stream = stream;
  }

  /** @type {<T>(scope: Scope, use: (stream: StepStream) => Promise<T>) => Promise<T>} */
  async turn(scope, use) {
    if (this.#hasEnded)
      throw markedError(Status.FAILED_PRECONDITION, "the transaction or lock has ended", [
        SERVER_FAULT,
      ]);
    const before = this.#idle;
    const result = unlessCancelled(scope, before).then(() => use(this.#stream));
    this.#idle = result.catch(() => before);
    return await result;
  }

  /**
   * Returns whether the function must run again.
   * @param {number} status
   */
  async leave(status) {
    this.#hasEnded = true;
    await this.#idle;
    return (await this.#stream.exchange({ op: Op.LEAVE, status }, {})).number !== 0n;
  }
}

/**
 * Runs a step in the current block, if there is one.
 * @param {Step} step
 * @param {() => Promise<Step>} [prepare] Adds fields. It runs in turn, so steps keep their order.
 */
async function run(step, prepare) {
  const scope = currentScope();
  const whole = async () => ({ ...step, ...(await prepare?.()) });
  if (!scope.block) return runAlone(await whole(), scope);
  return scope.block.turn(scope, async (stream) => stream.exchange(await whole(), scope));
}

/**
 * Runs `body` in the block that the step enters, as often as the host asks.
 * @template T
 * @param {Step} step
 * @param {(number: bigint) => Awaitable<T>} body
 * @param {() => Promise<void>} [prepare] It runs in turn, so steps keep their order.
 */
async function around(step, body, prepare) {
  const scope = currentScope();
  /** @param {StepStream} stream */
  const inside = async (stream) => {
    if (prepare) await prepare();
    const entering = stream.exchange(step, scope);
    // Only the outermost block can give up this wait, because that ends the stream.
    const { number } = await (scope.block ? entering : unlessCancelled(scope, entering));
    for (;;) {
      const block = new Block(stream);
      let result;
      try {
        result = await scopes.run({ ...scope, block }, async () => await body(number));
        if (step.op === Op.ATOMIC) scope.limit?.signal.throwIfAborted();
      } catch (error) {
        try {
          if (await block.leave(statusOf(error))) continue;
        } catch (failure) {
          // Another status means that the error may rest on torn reads.
          if (step.op === Op.ATOMIC && statusOf(failure) !== statusOf(error)) throw failure;
        }
        throw error;
      }
      if (!(await block.leave(Status.OK))) return result;
    }
  };
  if (scope.block) return scope.block.turn(scope, inside);
  const stream = new StepStream("Block");
  try {
    return await inside(stream);
  } finally {
    stream.close();
  }
}

module.exports = { around, Block, run, StepStream };
