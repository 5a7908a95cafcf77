/** What the fault-free runs have shown about a scenario. Later runs use it to attribute commands and to time their waits. */
import type { TimeNames } from '../../common/sql/predicates.ts';
import type { Text } from '../../common/text/text.ts';
import type { AppCommand } from '../deploy/traffic/gateway.ts';
import type { HttpResponse } from '../deploy/traffic/response.ts';
import { isRequestTask } from './record/steps.ts';

export class Behavior {
  /** Whether runs also check the scenario's proposed invariants. */
  checksProposals = false;
  /** Whether the first request goes to instance B instead of A. */
  startsOnB = false;
  /** Whether background work waits for the end of the `before` steps. */
  holdsPolls = false;
  /** Whether runs may skip idle time. A failure, or anything that may depend on the time, ends that. */
  skipsWaits = true;
  /** The idle time that all runs have skipped, in milliseconds. */
  skipped = 0;
  timeNames: TimeNames = { opaque: new Set(), columns: new Set() };
  /** Called in each run when its setup is complete. */
  beforeRequests: (() => Promise<void>) | undefined;
  /** Whether a 5xx is no failure, so that a search can look for the damage behind one. */
  allows5xx = false;
  /** The {@link originOf} each command that an instance has sent while it had no request. */
  readonly background = new Set<string>();
  /** The shapes of the commands that an idle service sends. Only their nonempty replies are injection points. */
  readonly polls = new Set<string>();
  /** The most times that one request has sent each shape. A request that sends it more often is retrying. */
  readonly repetitions = new Map<string, number>();
  /** The families of the keys that serve as leases. */
  readonly leaseKeys = new Set<string>();
  /** For each queue, how long a handler may be silent and still go on after its acknowledgment, in milliseconds. */
  readonly lingering = new Map<string, number>();
  /** The queues whose consumers never acknowledge a message. */
  readonly unacknowledged = new Set<string>();
  /** The queues in which messages wait for a TTL even without a fault. */
  readonly delayQueues = new Set<string>();
  /** The `errors` of the serial runs, which need no overlap. */
  readonly serialErrors = new Set<string>();
  /** The response of each request that has run first and had an effect. */
  readonly successes = new Map<number, HttpResponse>();
  /** Set if a run may have hidden a violation, so that the scenario is undecided. */
  doubt: Text | undefined;
  /** Whether a process has once failed to recover from a fault, so that replays need not wait as long. */
  isHopeless = false;
  /** Whether a call can follow the response of the request that causes it. */
  callsLater = false;
  /** Whether the requests lead to deliveries. */
  hasMessages = false;
  /** The longest that a request has taken to complete its next command, in milliseconds. */
  longestStep = 0;
  /** How long background work takes to react to a request, in milliseconds. It is 0 if there is no background work. */
  reaction = 0;
}

export function isBackground({ background }: Behavior, command: AppCommand): boolean {
  return !isRequestTask(command.origin?.task) && background.has(originOf(command));
}

export function originOf({ statement, origin, connection }: AppCommand): string {
  return `${connection.gateway.service} ${statement.shape} ${origin?.line?.file}:${origin?.line?.line}`;
}
