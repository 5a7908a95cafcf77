/**
 * A TCC (Try-Confirm-Cancel) coordinator. It sends Try to every branch of a transaction. If all branches reserve their
 * resources, the coordinator logs the decision in a single row and sends Confirm. Otherwise it sends Cancel. The
 * participant side is in `tcc-participant.ts`.
 *
 * Unlike Seata's coordinator, this implementation does not log a transaction before starting it. Recovery queries the
 * services for their open branches, and cancels any transaction that has no logged decision. This is the same approach
 * as presumed abort in `two-phase-commit.ts`.
 *
 * Sources:
 * - P. Helland, "Life beyond Distributed Transactions: an Apostate's Opinion", CIDR 2007
 * - Seata's TCC mode: https://seata.apache.org/docs/user/mode/tcc
 *
 * Guarantees: after recovery, either all branches are confirmed or all are canceled, no matter when the coordinator or
 * a service crashed. Other transactions are not blocked in the meantime, although reserved resources are unavailable.
 * PgBouncer's transaction mode is supported.
 *
 * Requirements: the log must be durable, and every call must have a timeout. The services must behave like
 * `tcc-participant.ts`. Recovery must run periodically. The `olderThan` argument to `recover` must exceed the duration
 * of a normal transaction, because recovery cancels any older transaction that is still undecided.
 *
 * Limits: there is no isolation. Between the first and the last Confirm, other transactions see only some of the
 * changes. However, a confirmed change is never undone.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** A JSON value. */
export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** The database that stores the coordinator's decision log. */
export interface Log {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/**
 * A function that calls a service's `try`, `confirm`, `cancel` or `open` operation. It must have a timeout. If it
 * rejects, the operation's outcome is unknown.
 */
export type Call = (service: string, operation: string, request: Json) => Promise<unknown>;

/**
 * One branch of a TCC transaction, which is a reservation request for one service. A transaction can have several
 * branches in the same service.
 */
export interface TccBranch {
  readonly service: string;
  readonly request: Json;
}

/** Options for {@link TccCoordinator}. */
export interface TccOptions {
  /** Maximum number of attempts for a Confirm or Cancel before it is left to the next recovery run (default: 5). */
  readonly attempts?: number;
  /** Initial retry delay in milliseconds (default: 20). It doubles after each attempt. */
  readonly retry?: number;
}

/** The coordinator's decision for a TCC transaction. */
export type TccOutcome = 'confirm' | 'cancel';

/** The result of a TCC transaction that the coordinator decided to confirm. */
export interface TccConfirmed {
  readonly id: string;
  /** The services that have not acknowledged Confirm. The next recovery run retries those that were unreachable. */
  readonly untold: readonly string[];
}

/** The result of a recovery run, with the IDs of the transactions that it confirmed or canceled. */
export interface TccRecovery {
  readonly confirmed: readonly string[];
  readonly cancelled: readonly string[];
  /**
   * The services that failed to list their open branches or to acknowledge a decision. Branches may remain open there.
   */
  readonly untold: readonly string[];
}

/**
 * The error thrown when a TCC transaction is canceled. None of the transaction's branches will be confirmed. The error
 * message gives the reason for the cancellation.
 */
export class TccCancelled extends Error {}

/**
 * The error thrown when a TCC transaction's outcome is unknown because the decision log is unavailable. Resources stay
 * reserved until recovery resolves the transaction.
 */
export class TccInDoubt extends Error {}

/**
 * SQL that creates the coordinator's decision log, which can be in any durable database. A transaction is undecided
 * until it has a row, and the first process to insert that row decides the outcome.
 */
export const tccLog = `
CREATE TABLE IF NOT EXISTS tcc_decisions (
  id text PRIMARY KEY,
  outcome text NOT NULL CHECK (outcome IN ('confirm', 'cancel')),
  decided timestamptz NOT NULL DEFAULT clock_timestamp()
)`;

/** A branch ID and the service that owns the branch. */
interface BranchAddress {
  readonly service: string;
  readonly branch: string;
}

/** A coordinator that runs TCC transactions and recovers unfinished ones. */
export class TccCoordinator {
  readonly #name: string;
  readonly #services: readonly string[];
  readonly #log: Log;
  readonly #call: Call;
  readonly #attempts: number;
  readonly #retry: number;

  /**
   * @param name the coordinator group's name, which must not contain a colon. Coordinators with the same name recover
   * each other's transactions and ignore all others.
   * @param services all services that can take part in a transaction.
   * @param log the database that contains the `tcc_decisions` table.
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
   * Runs a TCC transaction, confirming either all of its branches or none. Resolves once the decision to confirm is
   * logged and every reachable service has applied it.
   * @throws TccCancelled if a Try fails, or the transaction is canceled before the decision to confirm is logged.
   * @throws TccInDoubt if the decision log is unavailable.
   * @throws Error if a branch uses a service that was not passed to the constructor, because recovery would miss it.
   */
  async run(branches: readonly TccBranch[]): Promise<TccConfirmed> {
    const unlisted = branches.find(({ service }) => !this.#services.includes(service));
    if (unlisted) throw new Error(`${this.#name} has no service named ${unlisted.service}. Add it to 'services'.`);
    const id = `${this.#name}:${uniqueName()}`;
    const addresses = branches.map(({ service }, i) => ({ service, branch: `${id}:${i}` }));
    const refusals = await Promise.all(addresses.map((one, i) => this.#try(one, branches[i]?.request ?? null)));
    const refusal = refusals.find((reason) => reason !== undefined);
    if (refusal !== undefined) {
      // No log write is needed, because an undecided transaction is presumed canceled. Send Cancel even to branches
      // that refused or did not respond, so that a Try that is still in flight is rejected when it arrives.
      await this.#sendDecision(addresses, 'cancel');
      throw new TccCancelled(`${id} was canceled: ${refusal}`);
    }
    const outcome = await this.#decided(id);
    const unacknowledged = await this.#sendDecision(addresses, outcome);
    if (outcome === 'confirm') return { id, untold: unacknowledged };
    throw new TccCancelled(`${id} was canceled by recovery before the decision to confirm was logged.`);
  }

  /**
   * Completes open transactions according to the log, and cancels those that have no logged decision. Recovery is safe
   * to run at any time, even while other coordinators are running or recovering transactions. However, recovery may
   * cancel a transaction that another coordinator has not decided yet. Unreachable services are retried in the next
   * recovery run.
   * @param olderThan the minimum time since a branch's Try, in milliseconds on the service's clock. Newer branches are
   * left to their coordinator.
   * @throws the database's error if a query on the log fails.
   */
  async recover(olderThan = 0): Promise<TccRecovery> {
    const unacknowledged = new Set<string>();
    const found = new Map<string, BranchAddress[]>();
    const listBranches = async (service: string): Promise<void> => {
      for (const branch of await this.#open(service, olderThan)) {
        const id = transactionOf(branch);
        found.set(id, [...(found.get(id) ?? []), { service, branch }]);
      }
    };
    await Promise.all(this.#services.map((service) => listBranches(service).catch(() => unacknowledged.add(service))));
    const ended: Record<TccOutcome, string[]> = { confirm: [], cancel: [] };
    const end = async (id: string, addresses: readonly BranchAddress[]): Promise<void> => {
      // Log the decision before canceling any branch. Otherwise, the original coordinator could still confirm the
      // transaction's other branches.
      const outcome = await this.#decide(id, 'cancel');
      for (const service of await this.#sendDecision(addresses, outcome)) unacknowledged.add(service);
      ended[outcome].push(id);
    };
    await Promise.all(Array.from(found, ([id, addresses]) => end(id, addresses)));
    return {
      confirmed: ended.confirm,
      cancelled: ended.cancel,

      untold: [...unacknowledged],
    };
  }

  /**
   * Deletes confirm decisions that every service has applied. Cancel decisions are kept, because they are rare and a
   * delayed coordinator must be able to read them, no matter how late it is.
   * @param olderThan the minimum age of a decision in milliseconds. The age must exceed the duration of a recovery run.
   * It must also be more than a few seconds, because a service that crashes can lose its most recent commits.
   * @returns the number of decisions deleted.
   * @throws the error from the log or from a service. Nothing is deleted if a service is unreachable, because it may
   * still need the decisions.
   */
  async forget(olderThan: number): Promise<number> {
    const { rows } = await this.#log.query<{ id: string }>(
      `SELECT id FROM tcc_decisions
       WHERE outcome = 'confirm' AND starts_with(id, $1) AND decided < clock_timestamp() - $2 * interval '1 ms'`,
      [`${this.#name}:`, olderThan],
    );
    // The decisions must be read before the open branches are listed. If a transaction was already decided and has no
    // open branches, it has finished.
    const open = await Promise.all(this.#services.map((service) => this.#open(service, 0)));
    const needed = new Set(open.flat().map(transactionOf));
    const ended = rows.map(({ id }) => id).filter((id) => !needed.has(id));
    const { rowCount } = await this.#log.query('DELETE FROM tcc_decisions WHERE id = ANY($1)', [ended]);
    return rowCount;
  }

  /** Sends Try to a branch. Returns the reason for its failure, or undefined if the reservation succeeded. */
  async #try({ service, branch }: BranchAddress, request: Json): Promise<string | undefined> {
    try {
      const { state, reason } = (await this.#call(service, 'try', { branch, request })) as Reply;
      return state === 'tried' ? undefined : `${service}: ${reason ?? state}`;
    } catch (error) {
      return `${service}: ${describe(error)}`;
    }
  }

  /**
   * Returns this coordinator group's open branches in a service.
   * @throws the call's error if the request fails.
   */
  async #open(service: string, olderThan: number): Promise<readonly string[]> {
    const reply = await this.#call(service, 'open', { coordinator: this.#name, olderThan });
    return (reply as { readonly branches: readonly string[] }).branches;
  }

  /** Logs `outcome` unless the transaction is already decided, and returns the final decision. */
  async #decide(id: string, outcome: TccOutcome): Promise<TccOutcome> {
    const { rows } = await this.#log.query<{ outcome: TccOutcome }>(
      `INSERT INTO tcc_decisions AS made (id, outcome) VALUES ($1, $2)
       ON CONFLICT (id) DO UPDATE SET outcome = made.outcome RETURNING outcome`,
      [id, outcome],
    );
    return (rows[0] as { outcome: TccOutcome }).outcome;
  }

  /**
   * Tries to log the decision to confirm, and returns the final decision.
   * @throws TccInDoubt if the log is unavailable.
   */
  async #decided(id: string): Promise<TccOutcome> {
    try {
      // If the response is lost, try to log 'cancel', as recovery would. If 'confirm' was already logged, that decision
      // is returned. Otherwise, the 'cancel' row prevents 'confirm' from being logged later.
      return await this.#decide(id, 'confirm').catch(() => this.#decide(id, 'cancel'));
    } catch (cause) {
      throw new TccInDoubt(`${id} is in doubt because the decision log is unavailable. Run recover().`, { cause });
    }
  }

  /** Sends the decision to all branches, and returns the services that did not acknowledge it. */
  async #sendDecision(addresses: readonly BranchAddress[], outcome: TccOutcome): Promise<string[]> {
    const results = await Promise.all(addresses.map((one) => this.#end(one, outcome)));
    return addresses.filter((_, i) => !results[i]).map(({ service }) => service);
  }

  /**
   * Sends Confirm or Cancel to one branch, and returns whether the branch applied the decision. Only failed calls are
   * retried. If the service reports the opposite outcome, a retry cannot change that outcome.
   */
  async #end({ service, branch }: BranchAddress, outcome: TccOutcome): Promise<boolean> {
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

/** A participant's response. */
interface Reply {
  readonly state: string;
  readonly reason?: string;
}

/** Returns the transaction ID from a branch ID, which has the form `<transaction ID>:<index>`. */
function transactionOf(branch: string): string {
  return branch.slice(0, branch.lastIndexOf(':'));
}

/** Returns a unique ID. The timestamp prefix only improves index locality; correctness does not depend on it. */
function uniqueName(): string {
  return `${Date.now().toString(16)}-${randomBytes(8).toString('hex')}`;
}

/** Converts any thrown value to text. `String` throws for some values, such as an object without a prototype. */
function describe(error: unknown): string {
  try {
    return String(error);
  } catch {
    return 'an error that cannot be converted to text';
  }
}
