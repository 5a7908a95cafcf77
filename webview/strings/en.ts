/** The panel's English text. Its shape defines the type that translations must match. */
import { faultLabels } from '../../src/common/protocol/faults.ts';
import type { CommandBoundary } from '../../src/common/protocol/history.ts';
import { counted } from './counted.ts';
import { storyEn } from './story-en.ts';
import { findingsIn } from './violation-badges.ts';

/**
 * Widens a label table's type to accept any string key. The keys come from a server or a history, so a lookup may
 * return undefined.
 */
const byName = (labels: Record<string, string>): Readonly<Record<string, string>> => labels;

export const en = {
  story: storyEn,
  /** Violation labels by verdict name. `violation` is the fallback. */
  findings: findingsIn('en'),
  tracks: { locks: 'Locks', transactions: 'Transactions', services: 'Services' },
  emptyTitle: 'Start a lab',
  emptyText:
    'Run a scene against real servers, with injected faults, and compare each client’s view with the actual server state.',
  emptyKeys: 'Press F1 and type “Distributed Lab: Start a Lab…”',
  scenes: 'Scenes',
  asExpected: 'as expected',
  notAsExpected: 'not as expected',
  serviceStates: { stopped: 'stopped', starting: 'starting', ready: 'ready', failed: 'failed' },
  clientCount: (n: number) => (n === 1 ? '1 client' : `${n} clients`),
  processCount: (n: number) => (n === 1 ? '1 process' : `${n} processes`),
  spokenBy: (library: string) => `client library ${library}`,
  run: 'Run scene',
  stop: 'Stop',
  stopping: 'Stopping',
  reset: 'Reset',
  guide: 'Guide',
  share: 'Share this run',
  next: 'Next',
  nextScene: 'Next scene',
  code: 'Code that the clients run',
  exercise: 'Your code',
  exerciseScenes: 'Scene results for your code',
  sceneStates: {
    holds: 'passed',
    violated: 'failed',
    unknown: 'inconclusive',
    aborted: 'aborted',
    untested: 'fault not injected',
    marked: 'marked as done',
    none: 'not run yet',
  },
  noneFails: 'Your code fails no scene, but it does not trigger every planned fault.',
  allHold: 'Your code passes every scene.',
  /** The suggested next step after every scene passes. */
  tryPlaces: 'Next, test it with faults injected between its commands.',
  breakIt: 'Break my code',
  nextLab: 'Next lab',
  /** Placeholder text for the library dropdown. */
  library: 'library',
  whichLibrary: 'Run this scene with a third-party library',
  yourCode: 'Your code',
  everyPlace: 'Fault search',
  openFile: 'Open file',
  changeLanguage: 'Change language',
  hint: 'Hint',
  nextHint: 'Next hint',
  hintNumber: (n: number, of: number) => `Hint ${n} of ${of}`,
  solution: 'Solution',
  markDone: 'Mark as done',
  takeMarkBack: 'Mark as not done',
  startingServices: 'Starting services…',
  serviceFailed: (service: string) => `${service} did not start. Run “Distributed Lab: Doctor” to see why.`,
  /**
   * The label and tooltip for the button that shows hidden lanes. The label must be short enough to fit below the lane
   * names.
   */
  moreLanes: (n: number) => ({ short: `+${n}`, whole: n === 1 ? 'Show 1 more lane' : `Show ${n} more lanes` }),
  fewerLanes: 'Show only the relevant lanes',
  /** The button that expands a scene's shortened description. */
  wholeText: 'Show the full description',
  thisMoment: 'At this moment',
  /** The comparison with another run of the same scene. */
  beside: {
    title: 'Run to compare with',
    first: 'First difference:',
    same: 'Each process performed the same operations in both runs.',
    nothing: 'no further operations',
    before: (name: string) => `${name} (previous)`,
  },
  clientsBelieve: 'Client view',
  serverSays: (service: string) => `${service} state`,
  /** The caption shared by several servers of one kind. */
  serversSay: 'Server state',
  linksAndFaults: 'links · faults',
  notRunYet: 'Run the scene to see what happens',
  runningAside: 'Runs are in progress in the background. If one fails, it will appear here.',
  waitingForEvents: 'Starting clients…',
  timeline: (scene: string) => `Timeline of ${scene}`,
  playhead: 'Playhead',
  live: 'live',
  play: 'Play',
  pause: 'Pause',
  previousStep: 'Previous event',
  nextStep: 'Next event',
  speed: (factor: string) => `Playback speed: ${factor}`,
  beliefs: {
    absent: 'not started',
    idle: 'ready',
    waiting: 'waiting',
    holds: 'holding',
    believes: 'stale holder',
    released: 'released',
    lost: 'knows it lost the lock',
    done: 'done',
    killed: 'killed',
  },
  processStates: {
    running: 'running',
    paused: 'has a paused operation',
    frozen: 'frozen',
    blocked: 'waiting for a lock',
    done: 'done',
    killed: 'killed',
  },
  attempts: (n: number) => (n === 1 ? '1 attempt' : `${n} attempts`),
  frozen: 'frozen',
  /** A client waiting at a crash point before or after a command. */
  stoppedAt: (side: CommandBoundary['side'], command: string, where: string) =>
    `stopped ${side} ${command} on ${where}`,
  paused: 'paused',
  /** The state of the client being debugged. */
  atBreakpoint: 'paused at a breakpoint',
  /** The short form of `atBreakpoint` for the timeline. */
  breakpoint: 'at a breakpoint',
  goesOn: 'resumed',
  /** Describes a fault that has ended. */
  over: (fault: string) => `fault ended: ${fault}`,
  linkFaults: faultLabels('link', 'en'),
  serverFaults: faultLabels('server', 'en'),
  contradicted: (service: string, owner: string) => `owner on ${service} is ${owner}`,
  holdsBar: 'holding',
  believesBar: 'stale holder',
  killedMark: 'killed',
  noReply: 'no response',
  watchTold: (event: string, key: string) => `watch: ${event} ${key}`,
  bothHold: (length: string) => `two holders · ${length}`,
  violation: 'violation',
  free: 'free',
  /** Labels that explain why a key was removed, indexed by the cause that the server reports. */
  ends: byName({ expired: 'expired', closeSession: 'session ended', seen: 'gone' }),
  comparison: {
    title: 'Latest measurements in this session',
    charts: {
      commands: 'Commands per lock',
      handover: 'Handoff time, p50 · p99',
      fairness: 'Fairness',
      recovery: 'Crash recovery time',
      changeCommands: 'Commands and calls per change',
      written: 'Write latency, p50 · p99',
      changeRate: 'Changes per second',
    },
    /** Hints on how to read each chart. */
    better: {
      commands: 'lower is better',
      handover: 'lower is better',
      fairness: '1 is best',
      recovery: 'lower is better',
      changeCommands: 'lower is better',
      written: 'lower is better',
      changeRate: 'higher is better',
    },
    notRun: 'not run yet',
  },
  processes: 'Processes',
  /** The heading of the server list in a run with services. */
  servers: 'Servers',
  queue: {
    title: (key: string) => `Queue for ${key}`,
    empty: 'the queue is empty',
    holder: (owner: string) => `${owner} holds the lock`,
    /** The owner of the first znode does not know that it has the lock, or has died. */
    first: (owner: string) => `the first znode belongs to ${owner}`,
    watches: (n: number) => (n === 1 ? '1 watcher' : `${n} watchers`),
    woke: (n: number) => (n === 1 ? 'the last change woke 1 waiter' : `the last change woke ${n} waiters`),
    session: (process: string) => `${process}’s session`,
    silent: (left: string) => `no heartbeat · ${left} left`,
    ending: 'no heartbeat · expiring',
    ended: 'session ended',
    picture: (nodes: number, watchers: number) =>
      `${counted(nodes, 'node')} in the queue, ${counted(watchers, 'watcher')}`,
  },
  replication: {
    title: 'Replication',
    roles: { primary: 'primary', replica: 'replica' },
    down: 'down',
    cut: 'partitioned',
    promoted: (time: string) => `promoted at ${time}`,
    behind: (bytes: number) => `${counted(bytes, 'byte')} behind`,
    inStep: 'in sync',
    offset: (bytes: number) => `offset ${bytes}`,
  },
  answers: {
    title: 'Lookup results',
    columns: ['time', 'client', 'server', 'response', 'result'],
    /** Labels for the role that each server reports. */
    roles: byName({ leader: 'leader', follower: 'follower', undecided: 'no leader' }),
    /** A server's own copy of the address, which it may refuse to return. */
    stores: (address: string) => `stores ${address}`,
    right: 'correct',
    outdated: (age: string) => `${age} stale`,
    /** Consecutive lookups that returned no address. */
    unknown: (times: number) => (times > 1 ? `unknown (×${times})` : 'unknown'),
  },
  masters: {
    title: (masters: number) => `Votes from ${masters} masters`,
    tally: (votes: number, masters: number) => `${votes} of ${masters}`,
    majority: (process: string, votes: number, masters: number) =>
      `${process} has a majority with ${votes} of ${masters} votes`,
    noMajorityOf: (masters: number) => `No client has a majority of the ${masters} masters`,
    nobody: 'no majority',
    quorum: (quorum: number, masters: number) => `${quorum} of ${masters} needed`,
    votesFor: (process: string, votes: number, masters: number) => `${votes} of ${masters} votes for ${process}`,
    validFor: (left: string) => `majority expires in ${left}`,
    believesWith: (votes: number, masters: number) => `acts as holder with ${votes} of ${masters} votes`,
    forgot: 'restarted without data',
  },
  store: {
    title: (key: string) => `Store · ${key}`,
    empty: 'nothing written yet',
    highest: (fence: number) => `highest token ${fence}`,
    token: (token: string) => `token ${token}`,
    noToken: 'no token',
    last: 'current value',
    stale: 'stale write accepted',
    fates: {
      way: 'in flight',
      taken: 'accepted',
      refused: 'rejected by the store',
      unsent: 'not sent: lock was lost',
      unknown: 'outcome unknown',
    },
  },
  leaseLeft: 'lease remaining:',
  leaseOf: (left: string, length: string) => `${left} of ${length}`,
  leaseOut: 'lease expired',
  noLease: 'no lease',
  /** Replaces the lease text for ZooKeeper locks, which have no lease. */
  withSession: 'held until the session ends',
  noKeys: 'no data yet',
  ownerUnknown: 'unknown owner',
  freeze: (c: string) => `Freeze ${c}`,
  thaw: (c: string) => `Resume ${c}`,
  kill: (c: string) => `Kill ${c}`,
  cut: (c: string) => `Cut ${c}’s links`,
  heal: (c: string) => `Heal ${c}’s links`,
  /** Buttons that partition a server from its cluster and heal the partition. */
  cutOff: (s: string) => `Cut ${s} off from the other servers`,
  rejoin: (s: string) => `Reconnect ${s} to the other servers`,
  promote: (s: string) => `Promote ${s} to primary`,
  cutLink: (c: string, s: string) => `Cut ${c}’s link to ${s}`,
  healLink: (c: string, s: string) => `Heal ${c}’s link to ${s}`,
  startAgain: (s: string) => `Start ${s} again`,
  restart: (s: string) => `Restart ${s}`,
  restartEmpty: (s: string) => `Restart ${s} without its data`,
  faultsOfRun: 'You can inject faults while a scene is running',
  judging: 'Recording. The verdict will appear when the scene ends.',
  outcomes: { holds: 'Passed', violated: 'Failed', unknown: 'Inconclusive', aborted: 'Aborted' },
  expectedViolation: 'expected failure',
  /** The remark shown when a scene fails regardless of the client implementation. */
  beyondCode: 'the algorithm cannot prevent this',
  luckyPass: 'passed by luck',
  details: 'Details',
  checkerReport: 'Checker',
  referenceDesign: 'Design',
  views: 'Views of the run',
  tabs: { sequence: 'Sequence', timeline: 'Timeline', commands: 'Commands', compare: 'Compare' },
  unexpectedViolation: 'this client should have passed',
  unexpectedHold: 'this client was expected to fail',
  /** Remarks shown with a verdict on the learner's code. */
  ownViolation: 'your code does not pass yet',
  ownHold: 'passed',
  abortReasons: byName({
    'service-down': 'The run was aborted because a server went down. This is not a bug in the client code.',
    cancelled: 'You stopped the scene.',
    timeout: 'The scene timed out.',
    'client-error': 'A client failed with an error before the run could be checked.',
  }),
  stepToIt: 'Show on timeline',
  goTo: (place: string) => `Open ${place}`,
  facts: {
    from: 'start',
    took: 'duration',
    reply: 'response',
    token: 'token',
    fence: 'fencing token',
    lease: 'lease',
    until: 'until',
    owner: 'owner',
    value: 'value',
    cause: 'ended by',
    by: 'by',
    line: 'line',
    key: 'key',
    heldFor: 'duration',
    beyond: 'past expiration',
  },
  unknownOutcome: 'none (outcome unknown)',
  stillOpen: 'in progress',
  byScene: 'the scene',
  byLearner: 'you',
  releasedFalse: 'no longer the owner',
  operations: { acquire: 'acquire', release: 'release', work: 'work' },
  /**
   * Verbs that describe the start and end of a lock operation. Each verb is placed between the client name and the key,
   * as in 'A requests lock:order-42'.
   */
  does: {
    acquire: { invoke: 'requests', ok: 'acquired' },
    release: { invoke: 'starts releasing', ok: 'finished releasing' },
    work: { invoke: 'starts working on', ok: 'finished working on' },
  },
  /** The last line of a truncated list. */
  andMore: (n: number) => `and ${n} more`,
  /** The separator between clauses or list items. */
  comma: ', ',
  speaksOf: (who: string, what: string) => `${who}: ${what}`,
};
