import { Socket } from 'node:net';
import { Duplex } from 'node:stream';

/**
 * The faults that currently apply to one direction of a link. All of the link's connections share this object and check
 * it before forwarding each chunk.
 */
export interface Flow {
  held: boolean;
  /** Delay in milliseconds. */
  delay: number;
  /** Called when data arrives while forwarding is suspended. */
  onHeld?: (() => void) | undefined;
}

export interface PipeOptions {
  /**
   * Receives each chunk as it arrives, before the chunk is held or delayed. The chunk is dropped unless it is passed to
   * `forward`.
   */
  intercept?(bytes: Buffer, forward: (bytes: Buffer) => void): void;
  /** Called after a chunk is written to the sink. */
  onSent?(bytes: Buffer): void;
  /**
   * Whether the source stays open after the sink has closed. This gives the pipe in the opposite direction time to
   * deliver the last bytes that it read from the sink.
   */
  readonly lingers?: boolean;
}

/** Number of queued bytes at which the source is paused, so that TCP backpressure reaches the sender. */
const limit = 1 << 20;

type Item = { readonly due: number } & ({ readonly bytes: Buffer } | { readonly ending: 'end' | 'reset' });

/**
 * Closes a socket immediately, with a TCP reset if possible. Resetting a socket after `end()` makes Node leak the
 * handle and hang at exit.
 */
export function reset(socket: Duplex): void {
  if (socket.writableEnded || !(socket instanceof Socket) || 'encrypted' in socket) socket.destroy();
  else socket.resetAndDestroy();
}

/** Returns the two ends of an in-process connection. Destroying one end closes the other without an 'end' event. */
export function streamPair(): readonly [Duplex, Duplex] {
  const endFacing = (peer: 0 | 1): Duplex =>
    new Duplex({
      allowHalfOpen: false,
      read() {},
      write(bytes, _encoding, done) {
        ends[peer].push(bytes);
        done();
      },
      destroy(error, done) {
        ends[peer].destroy();
        done(error);
      },
    }).once('finish', () => ends[peer].push(null));
  const ends = [endFacing(1), endFacing(0)] as const;
  return ends;
}

/** Forwards data and the end of the stream from one socket to another, in order, subject to a {@link Flow}. */
export class Pipe {
  readonly #source: Duplex;
  readonly #sink: Duplex;
  readonly #flow: Flow;
  readonly #options: PipeOptions;
  readonly #queue: Item[] = [];
  #waiting = 0;
  #lastAt = Number.NEGATIVE_INFINITY;
  #blocked = false;
  #sinkGone = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(source: Duplex, sink: Duplex, flow: Flow, options: PipeOptions = {}) {
    this.#source = source;
    this.#sink = sink;
    this.#flow = flow;
    this.#options = options;
    const forward = (bytes: Buffer): void => this.#take({ due: this.#due(), bytes });
    source.on('data', (bytes) => (options.intercept ? options.intercept(bytes, forward) : forward(bytes)));
    source.once('end', () => this.#take({ due: this.#due(), ending: 'end' }));
    source.on('error', () => this.#take({ due: this.#due(), ending: 'reset' }));
    sink.on('drain', () => {
      this.#blocked = false;
      this.push();
    });
    sink.once('close', () => {
      clearTimeout(this.#timer);
      this.#queue.length = 0;
      this.#waiting = 0;
      this.#sinkGone = true;
      this.push();
    });
  }

  get waiting(): number {
    return this.#waiting;
  }

  /** The time when data last arrived, in milliseconds on the `performance.now()` clock. */
  get lastAt(): number {
    return this.#lastAt;
  }

  /** Sends all queued data that is not held or delayed. */
  push(): void {
    if (this.#sinkGone) {
      if (this.#options.lingers) this.#source.resume();
      // Keep the source socket open during a partition. A partitioned process must not be able to detect that its peer
      // has disconnected.
      else if (!this.#flow.held) this.#source.destroy();
      return;
    }
    while (!this.#flow.held && !this.#blocked) {
      const item = this.#queue[0];
      if (!item) break;
      const early = item.due === 0 ? 0 : item.due - performance.now();
      if (early > 0) {
        this.#timer ??= setTimeout(() => {
          this.#timer = undefined;
          this.push();
        }, early);
        break;
      }
      this.#queue.shift();
      this.#send(item);
    }
    if (this.#waiting < limit && this.#source.isPaused()) this.#source.resume();
  }

  #due(): number {
    return this.#flow.delay > 0 ? performance.now() + this.#flow.delay : 0;
  }

  #take(item: Item): void {
    if (this.#sinkGone && this.#options.lingers) return;
    this.#queue.push(item);
    this.#lastAt = performance.now();
    if ('bytes' in item) this.#waiting += item.bytes.length;
    if (this.#waiting >= limit) this.#source.pause();
    this.push();
    if (this.#flow.held) this.#flow.onHeld?.();
  }

  #send(item: Item): void {
    if ('bytes' in item) {
      this.#waiting -= item.bytes.length;
      this.#blocked = !this.#sink.write(item.bytes);
      this.#options.onSent?.(item.bytes);
    } else if (item.ending === 'end') {
      this.#sink.end();
    } else if (this.#options.lingers && this.#sink instanceof Socket && this.#sink.writableLength > 0) {
      this.#sink.destroySoon();
    } else {
      reset(this.#sink);
    }
  }
}
