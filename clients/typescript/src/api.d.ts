// The public interface of cell-runtime. See cell-typescript(7).

/** The outcomes of a call. The numbers and their meanings are gRPC's. */
export declare const Status: {
  readonly OK: 0;
  readonly CANCELLED: 1;
  readonly UNKNOWN: 2;
  readonly INVALID_ARGUMENT: 3;
  readonly DEADLINE_EXCEEDED: 4;
  readonly NOT_FOUND: 5;
  readonly ALREADY_EXISTS: 6;
  readonly PERMISSION_DENIED: 7;
  readonly RESOURCE_EXHAUSTED: 8;
  readonly FAILED_PRECONDITION: 9;
  readonly ABORTED: 10;
  readonly OUT_OF_RANGE: 11;
  readonly UNIMPLEMENTED: 12;
  readonly INTERNAL: 13;
  readonly UNAVAILABLE: 14;
  readonly DATA_LOSS: 15;
  readonly UNAUTHENTICATED: 16;
};
export type Status = (typeof Status)[keyof typeof Status];

/** A name and a value. A list of entries keeps its order, and a name may repeat. */
export type Entry = readonly [name: string, value: Uint8Array];

/** A value to send. A string is sent as UTF-8. */
export type Value = string | Uint8Array;

/** A failed call. A handler throws one to refuse its call. */
export declare class CellError extends Error {
  constructor(status: Status, message: string, options?: { cause?: unknown; details?: Entry[] });
  /** Each has the full name of a message type, and the encoded message. */
  readonly details: readonly Entry[];
  readonly status: Status;
  /** The name of the status, such as "NOT_FOUND". */
  readonly code: keyof typeof Status;
  /** Marks this error: a task or a subscriber that throws it is not retried. */
  permanent(): this;
}

/** A W3C trace context. It has the shape of OpenTelemetry's SpanContext. */
export interface Trace {
  /** 32 hexadecimal digits. */
  readonly traceId: string;
  /** 16 hexadecimal digits. */
  readonly spanId: string;
  readonly traceFlags: number;
}

/**
 * Runs around a call. `next` carries out the rest of it, and resolves to the reply, or to a Source
 * if the server streams. The interceptor returns the same. The first of a list is the outermost.
 */
export type Interceptor<Call> = (call: Call, next: (call: Call) => Promise<unknown>) => unknown;

export interface OutgoingCall {
  readonly method: Method;
  /** The request, or a Source if the client streams. */
  readonly input: unknown;
  readonly options: CallOptions;
  /** The call has no reply. */
  readonly oneWay: boolean;
}

export interface IncomingCall {
  readonly method: Method;
  /** The request, or an AsyncIterable if the client streams. */
  readonly input: unknown;
  readonly context: Context;
}

export interface ClientOptions {
  /** The node's run directory. By default, the client finds it as the cell command does. */
  readonly rundir?: string | undefined;
  /** The default time limit of unary and one-way calls. It is 30,000 unless given. */
  readonly timeoutMs?: number | undefined;
  readonly interceptors?: readonly Interceptor<OutgoingCall>[] | undefined;
}

export interface CallOptions {
  /** The time limit, with connecting and retries. Infinity is none, the default for streams. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the call. */
  readonly signal?: AbortSignal | undefined;
  /** A handler's context. The call inherits its deadline, cancellation, trace and values. */
  readonly parent?: Context | undefined;
  readonly trace?: Trace | undefined;
  /** 1 to 64 bytes. A server may treat two calls with the same key as one. */
  readonly idempotencyKey?: string | Uint8Array | undefined;
  /** Each replaces the parent's values with its name. An empty array removes them. */
  readonly values?: Readonly<Record<string, Value | readonly Value[]>> | undefined;
  /** The call sets these members as they arrive. Headers come before the first item. */
  readonly reply?: { headers?: Entry[]; trailers?: Entry[] } | undefined;
  /** A context does not compile as options. Write `{ parent: context }`. */
  readonly remainingMs?: never;
}

/** The process that made a call, as the node identified it. */
export interface Caller {
  /** The name of the calling cell. */
  readonly cell: string;
  readonly node: string;
  readonly instance: bigint;
  readonly uid: number;
  /** The caller is a program that the node did not start. */
  readonly outside: boolean;
  /** The caller is the node's owner. */
  readonly owner: boolean;
  /** The caller may observe the node. */
  readonly observer: boolean;
}

/** A handler's view of its call. */
export interface Context {
  /** Aborts when the call is cancelled or its deadline passes. The reason is a CellError. */
  readonly signal: AbortSignal;
  /** The time until the deadline, or Infinity. */
  readonly remainingMs: number;
  readonly caller: Caller | undefined;
  /** The party on whose behalf the call is made. */
  readonly principal: string | undefined;
  readonly trace: Trace | undefined;
  readonly idempotencyKey: Uint8Array | undefined;
  /** The caller's named values. */
  readonly values: readonly Entry[];
  /** The first value with this name, as text. */
  value(name: string): string | undefined;
  /** The user whom the method's guard let in. */
  readonly user: string | undefined;
  /** That user's name to show. */
  readonly userName: string | undefined;
  /** That user's mail address, if it is verified. */
  readonly userEmail: string | undefined;
  /** Whether that user has this role or permission. */
  may(grant: string): boolean;
  /** As console.error(), and adds the trace id, by which `cell logs --trace` finds the line. */
  log(...parts: unknown[]): void;
  /** Adds a header to the reply. Throws after the first item of a stream. */
  addHeader(name: string, value: Value): void;
  /** Adds a trailer to the reply. Trailers are sent at the end, also with an error. */
  addTrailer(name: string, value: Value): void;
}

export type Awaitable<T> = T | PromiseLike<T>;

/** Messages to send: an array, a generator, or any other iterable. */
export type Source<T> = Iterable<T> | AsyncIterable<T>;

/** Messages from a server. The call begins at the first read. Leaving the loop cancels it. */
export type Stream<T> = AsyncGenerator<T, void, undefined>;

export type LogLevel = "error" | "warn" | "info" | "debug";

export interface ServeOptions {
  /** Called when an operator sets the cell's log level. */
  readonly onLogLevel?: ((level: LogLevel) => void) | undefined;
  readonly interceptors?: readonly Interceptor<IncomingCall>[] | undefined;
}

/** Serves calls until the cell stops. Rejects if the program does not run as a cell. */
export declare function serve(services: Service | Service[], options?: ServeOptions): Promise<void>;

/** Aborts when the cell begins to drain. The node waits for open calls, so end the long ones. */
export declare const draining: AbortSignal;

/** Reports that the cell cannot do its work, and why. No reason means that it is healthy. */
export declare function setHealth(reason?: string): void;

// Generated code uses the declarations below.

/** Converts messages to bytes and back. Both functions throw if their input is invalid. */
export interface Codec<Init = unknown, Shape = unknown> {
  encode(message: Init): Uint8Array;
  decode(bytes: Uint8Array): Shape;
}

/** Makes a checking codec. `protobuf` is the module `@bufbuild/protobuf`; `schema` a DescMessage. */
export declare function messageCodec<Init, Shape>(
  protobuf: object,
  schema: object,
): Codec<Init, Shape>;

export interface MethodOptions {
  readonly clientStreams?: boolean;
  readonly serverStreams?: boolean;
  readonly idempotent?: boolean;
  readonly channel?: number;
}

export interface Method<In = unknown, Out = unknown> extends Required<MethodOptions> {
  /** The full name, such as "cell.greeter.v1.Greeter/Greet". */
  readonly name: string;
  readonly hash: number;
  readonly input: Codec<In>;
  readonly output: Codec<unknown, Out>;
}

export declare function defineMethod<In, Out>(
  name: string,
  input: Codec<In>,
  output: Codec<unknown, Out>,
  options?: MethodOptions,
): Method<In, Out>;

export interface Service {
  /** The full name, such as "cell.greeter.v1.Greeter". */
  readonly name: string;
  /** An encoded FileDescriptorSet that defines the service. */
  readonly descriptors: Uint8Array;
  readonly methods: Readonly<Record<string, Method>>;
  /** Has a function for each key of `methods`. */
  readonly handlers: object;
}

/** Calls one cell. It connects at the first call, and again after a loss. */
export declare class Client {
  /** `target` is "cell" or "cell@node". */
  constructor(target: string, options?: ClientOptions);
  /** Calls a method that has one reply. `input` is a Source if the client streams. */
  call<In, Out>(
    method: Method<In, Out>,
    input: In | Source<In>,
    options?: CallOptions,
  ): Promise<Out>;
  /** Calls a method whose server streams. `input` is a Source if the client streams. */
  stream<In, Out>(
    method: Method<In, Out>,
    input: In | Source<In>,
    options?: CallOptions,
  ): Stream<Out>;
  /** Makes a one-way call. Resolves when the request is written to the socket. */
  send<In>(method: Method<In>, request: In, options?: CallOptions): Promise<void>;
  /** Closes the connection. Open calls and later calls fail with CANCELLED. */
  close(): void;
}
