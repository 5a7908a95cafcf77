/**
 * TCC, the coordinator: asks services to try their parts of a transaction, and when all have reserved theirs, to confirm
 * them; otherwise to cancel them. One row in its log is the decision to confirm, and what is not decided is cancelled.
 *
 * Sources: P. Helland, "Life beyond Distributed Transactions: an Apostate's Opinion", CIDR 2007; Seata's TCC mode,
 * https://seata.apache.org/docs/user/mode/tcc. Seata's coordinator writes down each transaction before it begins; here the
 * services say what is open with them, as Postgres does of what is prepared, and so cancelling is presumed, as aborting is in
 * `two-phase-commit.ts`. What the services promise is in `tcc-participant.ts`.
 *
 * Guarantees: once a recovery has run, all branches are confirmed or all are cancelled, whenever the coordinator or a
 * service crashes. No transaction waits in the meantime, although reserved resources are unavailable. Works behind
 * PgBouncer in transaction mode.
 *
 * Requirements: the log is durable, the services behave like `tcc-participant.ts`, and every call has a timeout. Recovery
 * runs periodically, with an `olderThan` above the duration of a normal transaction; it cancels slower ones.
 *
 * Limits: there is no isolation. Between the first and the last confirmation, other transactions see only some of the
 * changes, but none that will be undone.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** What JSON can carry. */
export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** The coordinator's own database. */
export interface Log {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/**
 * Asks a service for `try`, `confirm`, `cancel` or `open`. It ends, with the reply or with an error that leaves open what
 * happened.
 */
export type Call = (service: string, operation: string, request: Json) => Promise<unknown>;

/** A part of a transaction: what a service is asked to reserve. One service may have several. */
export interface TccBranch {
  readonly service: string;
  readonly request: Json;
}

export interface TccOptions {
  /** How often a service is asked to confirm or to cancel before it is left to the next recovery (default: 5). */
  readonly attempts?: number;
  /** Pause before the second attempt, ms; twice as long before each one after it (default: 20). */
  readonly retry?: number;
}

export type TccOutcome = 'confirm' | 'cancel';

/** A transaction that is decided. */
export interface TccConfirmed {
  readonly id: string;
  /** Services that have not said that they have confirmed. Those that could not be asked are by the next recovery. */
  readonly untold: readonly string[];
}

/** What a recovery has found open, by the transactions' names. */
export interface TccRecovery {
  readonly confirmed: readonly string[];
  readonly cancelled: readonly string[];
  /** Services that did not say what is open with them, or that it is closed now: something of it may be left there. */
  readonly untold: readonly string[];
}

/** No service does its part, or will. The message says why. */
export class TccCancelled extends Error {}

/** The log did not answer: nobody knows whether it is decided. What is reserved stays so until a recovery has asked again. */
export class TccInDoubt extends Error {}

/**
 * The log of decisions, in any database that keeps what it commits. A transaction that is not in it is not decided; the
 * first who writes it there decides.
 */
export const tccLog = `
CREATE TABLE IF NOT EXISTS tcc_decisions (
  id text PRIMARY KEY,
  outcome text NOT NULL CHECK (outcome IN ('confirm', 'cancel')),
  decided timestamptz NOT NULL DEFAULT clock_timestamp()
)`;

/** A branch at its service. */
interface Asked {
  readonly service: string;
  readonly branch: string;
}

export class TccCoordinator {
  readonly #name: string;
  readonly #services: readonly string[];
  readonly #log: Log;
  readonly #call: Call;
  readonly #attempts: number;
  readonly #retry: number;

  /**
   * @param name of all coordinators that share their transactions: any of them recovers what another has left, and none
   * touches those of another name. Without a colon
   * @param services all that its transactions may reach
   * @param log where the table `tcc_decisions` is
   */
  constructor(name: string, services: readonly string[], log: Log, call: Call, options: TccOptions = {}) {
    const { attempts = 5, retry = 20 } = options;
    this.#name = name;
    this.#services = services;
    this.#log = log;
    this.#call = call;
    this.#attempts = attempts;
    this.#retry = retry;
  }

  /**
   * Does all branches, or none. Resolves when the decision to confirm is in the log and all services that could be reached
   * have carried it out.
   * @throws TccCancelled, TccInDoubt; Error when a recovery would not look for one of the services
   */
  async run(branches: readonly TccBranch[]): Promise<TccConfirmed> {
    const stranger = branches.find(({ service }) => !this.#services.includes(service));
    if (stranger) throw new Error(`${this.#name} does not know a service ${stranger.service}.`);
    const id = `${this.#name}:${uniqueName()}`;
    const asked = branches.map(({ service }, i) => ({ service, branch: `${id}:${i}` }));
    const refusals = await Promise.all(asked.map((one, i) => this.#try(one, branches[i]?.request ?? null)));
    const refusal = refusals.find((reason) => reason !== undefined);
    if (refusal !== undefined) {
      // Nothing is written down: it is what everybody presumes. Also told to those that have refused or not answered: a try
      // that is still on its way has to find that it comes too late.
      await this.#tell(asked, 'cancel');
      throw new TccCancelled(`${id} was cancelled: ${refusal}`);
    }
    const outcome = await this.#decided(id);
    const untold = await this.#tell(asked, outcome);
    if (outcome === 'confirm') return { id, untold };
    throw new TccCancelled(`${id} was given up by a recovery before it was decided.`);
  }

  /**
   * Ends what is open: as the log says, and what is not in the log is cancelled. It may run at any time, beside other
   * recoveries and beside coordinators at work; those lose what they have not decided yet.
   * @param olderThan ms since it was tried, on the service's clock: younger ones are left to their coordinator
   * @throws the log's error; services that fail are left to the next recovery
   */
  async recover(olderThan = 0): Promise<TccRecovery> {
    const untold = new Set<string>();
    const found = new Map<string, Asked[]>();
    const look = async (service: string): Promise<void> => {
      for (const branch of await this.#open(service, olderThan)) {
        const id = transactionOf(branch);
        found.set(id, [...(found.get(id) ?? []), { service, branch }]);
      }
    };
    await Promise.all(this.#services.map((service) => look(service).catch(() => untold.add(service))));
    const ended: Record<TccOutcome, string[]> = { confirm: [], cancel: [] };
    const end = async (id: string, asked: readonly Asked[]): Promise<void> => {
      // Written down before it is done, or its coordinator, which may be alive, could still decide to confirm the rest.
      const outcome = await this.#decide(id, 'cancel');
      for (const service of await this.#tell(asked, outcome)) untold.add(service);
      ended[outcome].push(id);
    };
    await Promise.all(Array.from(found, ([id, asked]) => end(id, asked)));
    return { confirmed: ended.confirm, cancelled: ended.cancel, untold: [...untold] };
  }

  /**
   * Removes decisions to confirm that have been carried out everywhere. Those to cancel stay: they are few, and a coordinator
   * that comes late, however late, has to find them.
   * @param olderThan ms since the decision; longer than a recovery takes, and than a service can lose: some seconds
   * @returns how many
   * @throws the error of the log or of a call: a service that is not heard may still need them
   */
  async forget(olderThan: number): Promise<number> {
    const { rows } = await this.#log.query<{ id: string }>(
      `SELECT id FROM tcc_decisions
       WHERE outcome = 'confirm' AND starts_with(id, $1) AND decided < clock_timestamp() - $2 * interval '1 ms'`,
      [`${this.#name}:`, olderThan],
    );
    // After the decisions: a transaction that has one and is open nowhere has ended.
    const open = await Promise.all(this.#services.map((service) => this.#open(service, 0)));
    const needed = new Set(open.flat().map(transactionOf));
    const ended = rows.map(({ id }) => id).filter((id) => !needed.has(id));
    const { rowCount } = await this.#log.query('DELETE FROM tcc_decisions WHERE id = ANY($1)', [ended]);
    return rowCount;
  }

  /** Resolves with why it is not reserved; undefined: it is. */
  async #try({ service, branch }: Asked, request: Json): Promise<string | undefined> {
    try {
      const { state, reason } = (await this.#call(service, 'try', { branch, request })) as Reply;
      return state === 'tried' ? undefined : `${service}: ${reason ?? state}`;
    } catch (error) {
      return `${service}: ${describe(error)}`;
    }
  }

  /** Branches of ours that a service has reserved something for. @throws what the call does */
  async #open(service: string, olderThan: number): Promise<readonly string[]> {
    const reply = await this.#call(service, 'open', { coordinator: this.#name, olderThan });
    return (reply as { readonly branches: readonly string[] }).branches;
  }

  /** Decides, unless it has been decided before; resolves with what stands, for good. */
  async #decide(id: string, outcome: TccOutcome): Promise<TccOutcome> {
    const { rows } = await this.#log.query<{ outcome: TccOutcome }>(
      `INSERT INTO tcc_decisions AS made (id, outcome) VALUES ($1, $2)
       ON CONFLICT (id) DO UPDATE SET outcome = made.outcome RETURNING outcome`,
      [id, outcome],
    );
    return (rows[0] as { outcome: TccOutcome }).outcome;
  }

  /** Decides to confirm what all have reserved. @throws TccInDoubt */
  async #decided(id: string): Promise<TccOutcome> {
    try {
      // When the reply is lost, the second question is a recovery's: it finds the decision, or there will be none.
      return await this.#decide(id, 'confirm').catch(() => this.#decide(id, 'cancel'));
    } catch (cause) {
      throw new TccInDoubt(`${id} is reserved everywhere, and the log does not say what was decided.`, { cause });
    }
  }

  /** Asks all for what was decided. Resolves with the services that have not said that it is so. */
  async #tell(asked: readonly Asked[], outcome: TccOutcome): Promise<string[]> {
    const told = await Promise.all(asked.map((one) => this.#end(one, outcome)));
    return asked.filter((_, i) => !told[i]).map(({ service }) => service);
  }

  /** An answer that it has done the opposite will not change; if there is none, nobody knows, and it may be asked again. */
  async #end({ service, branch }: Asked, outcome: TccOutcome): Promise<boolean> {
    for (let attempt = 0; attempt < this.#attempts; attempt += 1) {
      if (attempt > 0) await pause(this.#retry * 2 ** (attempt - 1));
      try {
        const { state } = (await this.#call(service, outcome, { branch })) as Reply;
        return state === (outcome === 'confirm' ? 'confirmed' : 'cancelled');
      } catch {}
    }
    return false;
  }
}

/** What a participant answers. */
interface Reply {
  readonly state: string;
  readonly reason?: string;
}

/** A branch is named by its transaction and a number. */
function transactionOf(branch: string): string {
  return branch.slice(0, branch.lastIndexOf(':'));
}

/** Begins with the time, for that keeps what is written at one time together in indexes; nothing else depends on it. */
function uniqueName(): string {
  return `${Date.now().toString(16)}-${randomBytes(8).toString('hex')}`;
}

/** Text for any thrown value. `String` throws for some, such as an object without a prototype. */
function describe(error: unknown): string {
  try {
    return String(error);
  } catch {
    return 'an error that cannot be converted to text';
  }
}
