// The interface of "cell-runtime/host". See cell-hosted(7).
//
// These functions follow the handler, worker, transaction, lock and span in which they are called.
import type { Awaitable, ServeOptions, Service, Trace } from "./api.js";

/** A generated schema, such as NoteSchema. */
export interface Schema<Init = never, Shape = unknown> {
  readonly typeName: string;
  readonly cell?: {
    readonly protobuf: object;
    readonly descriptors: Uint8Array;
    /** Only the compiler uses this. */
    readonly types?: (init: Init) => Shape;
  };
}

/** A column of a key, or a parameter of a query. The object is a Timestamp. */
export type Value =
  | string
  | number
  | bigint
  | boolean
  | Uint8Array
  | Date
  | { seconds: bigint; nanos: number }
  | null;

/** Rows in the order of an index, or of the primary key. */
export interface Range {
  readonly index?: string;
  /** The first columns of the index. Both bounds are included. */
  readonly start?: readonly Value[];
  readonly end?: readonly Value[];
  /** The last column of `start` is the beginning of a text. */
  readonly prefix?: boolean;
  readonly backwards?: boolean;
}

export interface Table<Init, Row> {
  /** Fails with NOT_FOUND if there is no such row. So do getBy(), update() and delete(). */
  get(...key: Value[]): Promise<Row>;
  /** Finds a row by a unique index. */
  getBy(index: string, ...key: Value[]): Promise<Row>;
  /** Inserts or replaces a row. */
  put(row: Init): Promise<void>;
  /** Adds a row, and returns it with its defaults and serial numbers. */
  insert(row: Init): Promise<Row>;
  update(row: Init): Promise<void>;
  delete(...key: Value[]): Promise<void>;
  /** Adds to an integer at the commit. Increments do not conflict with each other. */
  increment(column: string, by: number | bigint, ...key: Value[]): Promise<void>;
  count(range?: Range): Promise<number>;
  /** Returns at most `limit` rows, and the next page's token, which is "" at the end. */
  page(range?: Range & { limit?: number; token?: string }): Promise<{ rows: Row[]; token: string }>;
  /** Reads page after page. */
  scan(range?: Range): AsyncGenerator<Row, void, undefined>;
}

/** The table of a marked message. serve() creates or migrates it, or else its first use does. */
export declare function table<Init, Row>(schema: Schema<Init, Row>): Table<Init, Row>;

/** Runs a SELECT with the parameters $1, $2, ... Each field gets the column of its name. */
export declare function query<Row>(
  schema: Schema<never, Row>,
  sql: string,
  ...parameters: Value[]
): Promise<Row[]>;

/** Runs an UPDATE, DELETE or INSERT, and returns the number of its rows. See db-exec(7). */
export declare function exec(sql: string, ...parameters: Value[]): Promise<number>;

/** Runs such a statement with RETURNING. Each field gets the column of its name. */
export declare function execReturning<Row>(
  schema: Schema<never, Row>,
  sql: string,
  ...parameters: Value[]
): Promise<Row[]>;

/** An object of a bucket. */
export interface BlobInfo {
  readonly name: string;
  readonly type: string;
  readonly sha256: string;
  readonly size: number;
  readonly stored: Date;
}

/** In a transaction, put() and delete() commit with the rows. */
export interface Bucket {
  /** Stores an object, or replaces it. */
  put(name: string, data: Uint8Array, options?: { type?: string }): Promise<void>;
  /** Fails with NOT_FOUND if there is no such object. So does stat(). The length 0 means all. */
  get(
    name: string,
    range?: { offset?: number; length?: number },
  ): Promise<BlobInfo & { data: Uint8Array }>;
  stat(name: string): Promise<BlobInfo>;
  /** Returns up to 1,000 objects. Unless `next` is "", pass it as `after` to get more. */
  list(
    prefix?: string,
    options?: { after?: string },
  ): Promise<{ objects: BlobInfo[]; next: string }>;
  /** Deletes an object, if it exists. */
  delete(name: string): Promise<void>;
}

/**
 * Files under names; see blob-macros(7). Call it before serve() or work().
 * `readers` and `writers` are other cells. Those name this program with `of`.
 */
export declare function bucket(
  name: string,
  options?: {
    maxBytes?: number;
    readers?: readonly string[];
    writers?: readonly string[];
    of?: string;
  },
): Bucket;

/**
 * Runs `body` as one transaction, and again if that loses a race.
 * If the handler has used its stream meanwhile, it fails with ABORTED instead.
 */
export declare function atomic<T>(body: () => Awaitable<T>): Promise<T>;

/**
 * Runs `body` under a lock of the whole mesh. A lease is rounded up to seconds.
 * With `wait: false`, a lock that is taken fails with ALREADY_EXISTS.
 */
export declare function mutex<T>(
  name: string,
  body: (fencingToken: bigint) => Awaitable<T>,
  options?: { leaseMs?: number; wait?: boolean },
): Promise<T>;

/** Runs `body` in the leading instance. Others fail with FAILED_PRECONDITION. */
export declare function leader<T>(
  body: (fencingToken: bigint) => Awaitable<T>,
  options?: { leaseMs?: number },
): Promise<T>;

/** Fails with ABORTED if a lock around this call may be lost. */
export declare function checkLocks(): Promise<void>;

/** Runs `body` without the deadline and cancellation, so that it can clean up. */
export declare function shield<T>(body: () => T): T;

/** Runs `body` outside the current handler, transactions and locks. */
export declare function detach<T>(body: () => T): T;

/** Runs `body` as a cell, which ends with it. A drain aborts the signal, and waits for `body`. */
export declare function work(
  body: (signal: AbortSignal) => unknown,
  services?: Service | Service[],
  options?: ServeOptions,
): Promise<void>;

/** As NoInfer, which older compilers lack. */
type Given<T> = [T][T extends unknown ? 0 : never];

/** Fails with INVALID_ARGUMENT if a message breaks its (cell.validate.rules). */
export declare function validate<Init>(schema: Schema<Init>, message: Given<Init>): Promise<void>;

/** Adds a message to a topic. In a transaction, it commits with the rows. */
export declare function publish<Init>(
  topic: string,
  schema: Schema<Init>,
  message: Given<Init>,
  options?: { key?: string },
): Promise<void>;

/** Sends a Message of mail.proto. In a transaction, it commits with the rows. */
export declare function sendMail<Init>(schema: Schema<Init>, message: Given<Init>): Promise<void>;

/** Runs a task of this cell. In a transaction, it commits with the rows. */
export declare function startJob<Init>(
  name: string,
  schema: Schema<Init>,
  request: Given<Init>,
  options?: { runId?: string; delayMs?: number },
): Promise<void>;

/** Records `body` as a span. Pass `trace` to the clients that it calls. */
export declare function span<T>(name: string, body: (trace: Trace) => Awaitable<T>): Promise<T>;

/** Adds to a counter. */
export declare function count(name: string, amount?: number, labels?: Record<string, string>): void;

/** Adds a duration to a histogram. */
export declare function observe(
  name: string,
  seconds: number,
  labels?: Record<string, string>,
): void;

export {};
