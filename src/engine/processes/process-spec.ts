/** The processes of a test plan: what each one runs and what it can connect to. */
import type { ClientEntry } from '../../protocol/client-messages.ts';

/** A process as declared before the code under test is chosen. */
export interface Participant {
  /** Unique among processes and servers, because faults and links refer to both by name. */
  readonly name: string;
  readonly runs: ClientEntry;
  /** Its own code. Without a file it runs the code under test. */
  readonly file?: string;
  /** IDs of the servers that it has links to. Defaults to all. */
  readonly reaches?: readonly string[];
  /** Its login on those servers. Defaults to the administrator. */
  readonly as?: string;
  /** Names of the processes that it may call, each over a separate link ('orders>accounts'). */
  readonly calls: readonly string[];
  /** The timeout of such a call, in milliseconds. */
  readonly callLimit: number;
}

export interface ProcessSpec extends Participant {
  /** An absolute path. */
  readonly file: string;
  /** It supports the test and is not itself under test. */
  readonly fixture?: boolean;
  /** Its code ships with the product, so it needs no watchdog and its process can be reused. */
  readonly trusted?: boolean;
}

export interface ProcessLayout {
  readonly processes: readonly ProcessSpec[];
  /** Groups that share one operating system process, and thus its faults. Each member has its own sessions and links. */
  readonly sharing?: readonly (readonly string[])[] | undefined;
  /** Processes block their main thread on purpose, so that is not reported as a hang. */
  readonly allowBlocking?: boolean | undefined;
  /** The folder of the trusted code. Histories name its source files relative to this folder. */
  readonly sourceRoot?: string;
}

/** So long a call waits for its reply where nothing else is said, ms: far above what a busy machine adds. */
const usualCallLimit = 2000;

/** Clients that all run the same, the default export of the chosen code, and reach all services: what they are is their role. */
export function clients(role: string, ...names: readonly string[]): Participant[] {
  return names.map((name) => ({ name, runs: { role }, calls: [], callLimit: usualCallLimit }));
}

interface PartOptions extends Partial<Pick<Participant, 'file' | 'reaches' | 'as' | 'calls' | 'callLimit'>> {
  /** Name of the export; absent: that of the process. */
  readonly part?: string;
  /** What it is asked for, by the scene or by others: the export has a method for each. */
  readonly operations: readonly string[];
}

/** A process with a part of its own: a named export of the chosen code, or of a file of the lab. It reaches what is listed, and nothing else. */
export function part(
  name: string,
  { part = name, operations, reaches = [], calls = [], callLimit = usualCallLimit, ...of }: PartOptions,
): Participant {
  return { name, runs: { part, operations }, reaches, calls, callLimit, ...of };
}

export function namesOf(participants: readonly Participant[]): string[] {
  return participants.map(({ name }) => name);
}

/** Of those that run a part of their own: its name, by theirs. */
export function partsOf(participants: readonly Participant[]): Record<string, string> {
  return Object.fromEntries(participants.flatMap(({ name, runs }) => ('part' in runs ? [[name, runs.part]] : [])));
}

/** A connection that a scene has: of a process to a service, or to another process. */
export interface Connection {
  /** 'A>redis' */
  readonly name: string;
  readonly to: string;
  readonly kind: 'service' | 'process';
}

/**
 * All connections of a scene.
 * @param services ids of those that clients can reach
 * @throws Error when a process has a service's name, or reaches what is not there
 */
export function connectionsOf(participants: readonly Participant[], services: readonly string[]): Connection[] {
  const names = namesOf(participants);
  const twice = [...names, ...services].find((name, i, all) => all.indexOf(name) < i);
  if (twice !== undefined) throw new Error(`Two of the scene have the name ${twice}.`);
  return participants.flatMap(({ name, reaches = services, calls }) => [
    ...reaches.map((to) => connection(name, to, 'service', services)),
    ...calls.map((to) => connection(name, to, 'process', names)),
  ]);
}

function connection(from: string, to: string, kind: Connection['kind'], known: readonly string[]): Connection {
  if (!known.includes(to)) throw new Error(`${from} cannot reach ${to}: there is no such ${kind}.`);
  return { name: `${from}>${to}`, to, kind };
}
